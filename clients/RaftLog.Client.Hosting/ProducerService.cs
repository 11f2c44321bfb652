using Microsoft.Extensions.Hosting;

namespace RaftLog.Client.Hosting;

/// <summary>
/// Creates a producer before any service starts, so that an invalid option fails startup instead of the first request.
/// Flushes the producer after all services have stopped, within the shutdown timeout.
/// </summary>
internal sealed class ProducerService<TKey, TValue>(Func<Producer<TKey, TValue>> get) : IHostedLifecycleService
{
    /// <summary>Kept from the start, because the host may be stopped again after its services are disposed.</summary>
    private Producer<TKey, TValue>? _producer;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _producer = get();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) =>
        _producer?.DrainAsync(cancellationToken) ?? Task.CompletedTask;
}
