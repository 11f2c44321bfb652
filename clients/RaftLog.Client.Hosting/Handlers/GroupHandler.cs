using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The registration of a record, batch or exactly-once handler.</summary>
internal sealed class GroupHandler<TKey, TValue>
{
    internal required HandlerOptions<TKey, TValue> Options { get; init; }

    internal required HandlerCall<ConsumedRecord<TKey, TValue>> Call { get; init; }

    internal required HandlerPipeline Pipeline { get; init; }

    /// <summary>The transaction options of an exactly-once handler; null for an at-least-once handler.</summary>
    internal required ExactlyOnceOptions? Transactions { get; init; }

    /// <summary>The registration of a batch handler; null for other handlers.</summary>
    internal required Batching<TKey, TValue>? Batching { get; init; }

    internal required HandlerStatus Status { get; init; }

    internal required ILogger Log { get; init; }

    /// <summary>Held during each call of a batch handler, which gets one call at a time.</summary>
    internal SemaphoreSlim BatchLock { get; } = new(1);

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        Options.Check();
        Batching?.Options.Check();
        if (Batching is not null && Options.Processing != new ProcessingOptions())
            throw new ArgumentException(
                "Processing does not apply to a batch handler, which gets one batch at a time. Remove the setting."
            );
    }
}
