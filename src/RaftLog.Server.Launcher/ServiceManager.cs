using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Launcher;

/// <summary>
/// Reports the broker's state to systemd, or to any service manager that sets <c>NOTIFY_SOCKET</c>. A failed
/// notification is logged and is not fatal. Thread-safe.
/// </summary>
internal sealed class ServiceManager(ISystemdNotifier notifier, TimeProvider time, ILogger logger)
{
    /// <summary>The startup timeout extension that each notification requests.</summary>
    private static readonly TimeSpan StartTimeoutExtension = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The interval between notifications. It is a fraction of the timeout extension, because a busy machine may send a
    /// notification late.
    /// </summary>
    private static readonly TimeSpan ReportInterval = StartTimeoutExtension / 6;

    private int _isFailureLogged;

    /// <summary>
    /// Keeps extending the startup timeout until the result is disposed. Startup may have to wait for the other seeds
    /// or recover a large log, and a broker killed by the timeout would have to start over.
    /// </summary>
    /// <returns>Null if notifications are not enabled.</returns>
    internal IDisposable? ExtendStart()
    {
        if (!notifier.IsEnabled)
            return null;
        var state = new ServiceState($"EXTEND_TIMEOUT_USEC={(long)StartTimeoutExtension.TotalMicroseconds}");
        return time.CreateTimer(_ => Notify(state), null, TimeSpan.Zero, ReportInterval);
    }

    internal void Notify(ServiceState state)
    {
        if (!notifier.IsEnabled)
            return;
        try
        {
            notifier.Notify(state);
        }
        catch (Exception e)
        {
            // Catch everything: the socket address comes from the environment, and the broker does not depend on the
            // notification.
            if (Interlocked.Exchange(ref _isFailureLogged, 1) == 0)
                Log.ServiceManagerNotTold(logger, e.Message);
        }
    }
}
