using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;

namespace RaftLog.Server.Launcher;

/// <summary>Stops the host on a signal, and reports the host's state to the service manager.</summary>
/// <remarks>
/// The stock lifetimes ignore a second signal, which must terminate a broker at once. They also cannot extend systemd's
/// startup timeout.
/// </remarks>
/// <param name="application">The host's events.</param>
/// <param name="manager">The service manager.</param>
/// <param name="stop">Cancelled by <see cref="StopSignals"/>, which listens before the host exists.</param>
internal sealed class BrokerLifetime(
    IHostApplicationLifetime application,
    ServiceManager manager,
    CancellationToken stop
) : IHostLifetime, IDisposable
{
    private CancellationTokenRegistration _onStop;
    private IDisposable? _startExtension;

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        _onStop = stop.Register(application.StopApplication);
        _startExtension = manager.ExtendStart();
        application.ApplicationStarted.Register(() =>
        {
            _startExtension?.Dispose();
            manager.Notify(ServiceState.Ready);
            application.ApplicationStopping.Register(() => manager.Notify(ServiceState.Stopping));
        });
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _onStop.Dispose();
        _startExtension?.Dispose();
    }
}
