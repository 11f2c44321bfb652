using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Hosting.Setup;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Feeds a queue handler. The broker delays the retries and writes the dead letters.</summary>
internal sealed class QueueLoop<TKey, TValue>(
    RaftLogClient client,
    ShareConsumerOptions<TKey, TValue> options,
    HandlerStatus status,
    HandlerPipeline pipeline,
    HandlerCall<ShareDelivery<TKey, TValue>> call,
    CancellationToken shutdownTimeout
) : IHandlerLoop
{
    private readonly ShareConsumer<TKey, TValue> _consumer = client.CreateShareConsumer(options);

    internal HandlerSetup CreateSetup(ILogger log) =>
        new([this], new Subscription(options.GroupId, options.Topics) { IsQueue = true })
        {
            StuckAfter = options.ProcessingTimeMax,
            Monitors =
            [
                new(client, status, log, ct => new SetupChecks(client).FindDiscardingQueueAsync(options.GroupId, ct)),
            ],
        };

    public Task ConsumeAsync(CancellationToken stopping) => _consumer.RunAsync(HandleAsync, stopping, shutdownTimeout);

    public Task LeaveAsync() => _consumer.DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private async ValueTask HandleAsync(ShareDelivery<TKey, TValue> delivery, CancellationToken ct) =>
        await pipeline.RunAsync(call, delivery, [delivery.Record], delivery.DeliveryCount, ct).ConfigureAwait(false);
}
