using System.Runtime.InteropServices;

namespace RaftLog.Server.Launcher;

/// <summary>
/// Turns the first SIGTERM or SIGINT into a shutdown request. A second signal terminates the process as usual. SIGHUP
/// is ignored: closing the terminal must not stop a broker, and renewed certificates are reloaded automatically.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _interrupt;
    private readonly PosixSignalRegistration _hangUp;

    /// <param name="ignoresSighup">False to keep the default SIGHUP behavior, for interactive commands.</param>
    public StopSignals(bool ignoresSighup = true)
    {
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle);
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Handle);
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel |= ignoresSighup);
    }

    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        _terminate.Dispose();
        _interrupt.Dispose();
        _hangUp.Dispose();
        _stop.Dispose();
    }

    private void Handle(PosixSignalContext context)
    {
        if (_stop.IsCancellationRequested)
            return;
        context.Cancel = true;
        _stop.Cancel();
    }
}
