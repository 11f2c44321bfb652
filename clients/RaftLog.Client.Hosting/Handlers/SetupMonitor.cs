using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Repeats one check of a handler's setup, and reports its problem in the log and the health check. A check that the
/// cluster cannot serve keeps its last result. Thread-safe.
/// </summary>
/// <param name="client">The handler's client.</param>
/// <param name="status">The handler's status.</param>
/// <param name="log">Gets each new problem once.</param>
/// <param name="findProblem">Returns null if there is no problem.</param>
internal sealed class SetupMonitor(
    RaftLogClient client,
    HandlerStatus status,
    ILogger log,
    Func<CancellationToken, Task<string?>> findProblem
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Shorter, so that a fix soon shows in the health check.</summary>
    private static readonly TimeSpan IntervalWithProblem = TimeSpan.FromSeconds(10);

    private string? _problem;
    private volatile bool _isDenied;

    /// <summary>
    /// True if the problem appears in the health check's description, but does not change its status.
    /// </summary>
    internal bool IsAdvisory { get; init; }

    /// <summary>Runs until cancelled, or until the application turns out to lack the ACLs for the check.</summary>
    internal async Task RunAsync(CancellationToken ct)
    {
        while (!_isDenied)
        {
            await CheckAsync(ct).ConfigureAwait(false);
            await Task.Delay(_problem is null ? Interval : IntervalWithProblem, client.Options.TimeProvider, ct)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Checks once, and gives up after a few seconds.</summary>
    internal async Task CheckNowAsync()
    {
        using var limit = new CancellationTokenSource(client.Core.Calls.ProbeTimeout, client.Options.TimeProvider);
        await CheckAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        try
        {
            var problem = await findProblem(ct).ConfigureAwait(false);
            status.SetSetupProblem(this, problem, IsAdvisory);
            if (Interlocked.Exchange(ref _problem, problem) is null && problem is not null)
                HandlerLog.SetupProblem(log, status.Handler, problem);
        }
        catch (RaftLogException e)
        {
            _isDenied = Failure.IsDenial(e);
            HandlerLog.SetupNotChecked(log, status.Handler, e.Message);
        }
    }
}
