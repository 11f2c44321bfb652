namespace RaftLog.Server.Security.Kerberos;

/// <summary>
/// Checks the files of the listeners' Kerberos services in the background, because they can hang, and the health is
/// also evaluated on socket threads. Thread-safe.
/// </summary>
internal sealed class KerberosMonitor : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckAgeMax = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time;
    private readonly PeriodicTimer _timer;
    private long _checkedAt;
    private volatile List<string> _problems = [];

    private KerberosMonitor(List<KerberosService> services, TimeProvider time)
    {
        (_time, _timer, _checkedAt) = (time, new(Interval, time), time.GetTimestamp());
        _ = WatchAsync(services);
    }

    /// <summary>The reasons why every new client of a listener fails, as of the last check.</summary>
    internal List<string> Problems =>
        _time.GetElapsedTime(Volatile.Read(ref _checkedAt)) > CheckAgeMax
            ? ["the keytab or the replay cache does not respond"]
            : _problems;

    /// <summary>Returns null if no listener has a service.</summary>
    internal static KerberosMonitor? Start(IEnumerable<KerberosService?> services, TimeProvider time) =>
        services.OfType<KerberosService>().ToList() is [_, ..] watched ? new(watched, time) : null;

    public void Dispose() => _timer.Dispose();

    private async Task WatchAsync(List<KerberosService> services)
    {
        while (await _timer.WaitForNextTickAsync())
        {
            _problems = [.. services.Select(static each => each.FindProblem()).OfType<string>().Distinct()];
            Volatile.Write(ref _checkedAt, _time.GetTimestamp());
        }
    }
}
