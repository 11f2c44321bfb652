using RaftLog.Client.Hosting.Handlers;

namespace RaftLog.Client.Hosting;

/// <summary>One attempt of a handler, as an <see cref="IHandlerMiddleware"/> sees it.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class HandlerContext<TKey, TValue>
{
    /// <summary>The records that the handler gets: exactly one, unless it is a batch handler.</summary>
    public required IReadOnlyList<ConsumedRecord<TKey, TValue>> Records { get; init; }

    /// <summary>The type of the handler.</summary>
    public required Type HandlerType { get; init; }

    /// <summary>The handler's consumer group.</summary>
    public required string GroupId { get; init; }

    /// <summary>
    /// The attempt number, starting at 1. Resets after a restart or rebalance. Always 1 for a batch of several records.
    /// </summary>
    public int Attempt { get; init; } = 1;

    /// <summary>The bytes of each of <see cref="Records"/>.</summary>
    internal IReadOnlyList<ConsumedRecord<byte[], byte[]>> RawRecords { get; init; } = [];

    /// <summary>The delivery of a queue handler; null for other handlers.</summary>
    internal ShareDelivery<TKey, TValue>? Delivery { get; init; }

    /// <summary>The progress of the group member; null for a queue handler, and without an inbox.</summary>
    internal IProgressStore? Progress { get; init; }

    /// <summary>True if the attempt has failed only because of a concurrent transaction.</summary>
    internal bool HasConflict { get; set; }

    /// <summary>The part of a batch that the handler gets; null for all records.</summary>
    internal IReadOnlyList<ConsumedRecord<TKey, TValue>>? Selection { get; set; }
}
