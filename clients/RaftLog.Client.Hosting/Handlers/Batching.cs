namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The registration of a batch handler.</summary>
/// <param name="Options">The batch limits.</param>
/// <param name="Call">Calls the handler with a batch.</param>
internal sealed record Batching<TKey, TValue>(
    BatchOptions Options,
    HandlerCall<IReadOnlyList<ConsumedRecord<TKey, TValue>>> Call
);
