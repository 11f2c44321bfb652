using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Runs a queue handler for the host's lifetime. The broker does the retries and writes the dead letters.
/// </summary>
internal sealed class QueueHandlerService<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
    TKey,
    TValue
>(
    RaftLogClient client,
    ShareConsumerOptions<TKey, TValue> options,
    HandlerPipeline pipeline,
    HandlerStatus status,
    IServiceProvider services
) : IHostedLifecycleService, IDisposable
    where THandler : class, IQueueHandler<TKey, TValue>
{
    private readonly ILogger _log = services
        .GetRequiredService<ILoggerFactory>()
        .CreateLogger("RaftLog.Client.Hosting");
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _shutdownTimeout = new();
    private ShareConsumer<TKey, TValue>? _consumer;
    private Task _running = Task.CompletedTask;

    /// <summary>Fails the host's start if the options are invalid or the handler cannot be constructed.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            _consumer = client.CreateShareConsumer(options);
        }
        catch (ArgumentException e)
        {
            throw new InvalidOperationException(
                $"AddQueueHandler<{status.Handler}, {typeof(TKey).Name}, {typeof(TValue).Name}>: {ExceptionMessages.Of(e)}",
                e
            );
        }

        status.StuckAfter = options.ProcessingTimeMax;
        return pipeline.CheckAsync<THandler>(services.GetRequiredService<IServiceScopeFactory>());
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (_consumer is { } consumer)
            _running = Task.WhenAll(
                RunAsync(consumer, _stopping.Token, _shutdownTimeout.Token),
                new MissingTopicMonitor(client, status, _log).RunAsync(options.Topics, null, _stopping.Token)
            );
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => _stopping.CancelAsync();

    /// <summary>
    /// Lets the running handlers finish until the host's shutdown timeout, and then releases their records.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _shutdownTimeout.CancelAsync().ConfigureAwait(false);
        if (_consumer is { } consumer)
            await consumer.DisposeAsync().ConfigureAwait(false);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var source in (CancellationTokenSource[])[_stopping, _shutdownTimeout])
        {
            source.Cancel();
            source.Dispose();
        }
    }

    private async Task RunAsync(
        ShareConsumer<TKey, TValue> consumer,
        CancellationToken stopping,
        CancellationToken shutdownTimeout
    )
    {
        while (true)
        {
            try
            {
                await consumer
                    .RunAsync((delivery, _) => HandleAsync(delivery, shutdownTimeout), stopping)
                    .ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                HandlerLog.CannotRead(_log, e, status.Handler);
                status.SetConsumeFailure(e.Message);
            }

            await Task.Delay(client.Options.RetryBackoffMax, client.Options.TimeProvider, stopping)
                .ConfigureAwait(false);
        }
    }

    private async ValueTask HandleAsync(ShareDelivery<TKey, TValue> delivery, CancellationToken shutdownTimeout)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(shutdownTimeout, delivery.LockLost);
        status.ClearConsumeFailure();
        status.BeginProcessing(delivery.Record);
        try
        {
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await pipeline
                    .RunAsync(
                        scope.ServiceProvider,
                        static async (provider, input, ct) =>
                        {
                            await provider.GetRequiredService<THandler>().HandleAsync(input, ct).ConfigureAwait(false);
                            return [];
                        },
                        delivery,
                        [delivery.Record],
                        delivery.DeliveryCount,
                        cancellation.Token
                    )
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            status.EndProcessing(delivery.Record);
        }
    }
}
