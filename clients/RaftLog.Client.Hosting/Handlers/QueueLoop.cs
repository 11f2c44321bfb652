namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Feeds a queue handler. The broker delays the retries and writes the dead letters.</summary>
internal sealed class QueueLoop<TKey, TValue>(
    ShareConsumer<TKey, TValue> consumer,
    HandlerPipeline pipeline,
    HandlerCall<ShareDelivery<TKey, TValue>> call,
    CancellationToken shutdownTimeout
) : IHandlerLoop
{
    public Task ConsumeAsync(CancellationToken stopping) => consumer.RunAsync(HandleAsync, stopping, shutdownTimeout);

    public Task LeaveAsync() => consumer.DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    private async ValueTask HandleAsync(ShareDelivery<TKey, TValue> delivery, CancellationToken ct) =>
        await pipeline.RunAsync(call, delivery, [delivery.Record], delivery.DeliveryCount, ct).ConfigureAwait(false);
}
