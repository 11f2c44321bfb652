namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The registration of a batch handler.</summary>
/// <param name="Options">The limits of its batches.</param>
/// <param name="Call">Calls it with a batch.</param>
internal sealed record Batching<TKey, TValue>(BatchOptions Options, HandlerCall<IReadOnlyList<ConsumedRecord<TKey, TValue>>> Call);
