using RaftLog.Coordination;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>A shard's in-flight batch, with the responses and callbacks that wait for its commit.</summary>
internal abstract class PendingAppend(CoordinatorShard shard) : ShardOperation, IProduceObserver
{
    private readonly List<CoordinatorResponse> _responses = [];

    internal abstract int Bytes { get; }

    /// <summary>
    /// True if the append failed, so the state machine may differ from the log. Valid after completion.
    /// </summary>
    internal abstract bool HasFailed { get; }

    /// <summary>The result of the append. Valid after completion.</summary>
    internal ProduceOutcome Outcome { get; private set; }

    /// <summary>The shard's reload count when the batch was appended; see <see cref="InFlightBatches"/>.</summary>
    internal int Generation { get; set; }

    internal bool IsCompleted { get; set; }

    /// <summary>Called when everything in the batch is committed; for work that no client waits for.</summary>
    internal Action? Committed { get; set; }

    internal IReadOnlyList<CoordinatorResponse> Responses => _responses;

    internal void AddResponse(in CoordinatorResponse response) => _responses.Add(response);

    public void Produced(int slot, in ProduceOutcome outcome)
    {
        Outcome = outcome;
        shard.Post(this);
    }

    internal override void Execute(CoordinatorShard shard) => shard.Completed(this);

    public bool IsAwaited(int slot) => true;

    public void Paused(int slot, bool isPaused)
    {
        // A coordinator limits its own in-flight batches.
    }
}
