using RaftLog.Coordination;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>A batch of a shard on its way into the partition, and what waits for its commit.</summary>
internal abstract class PendingAppend(CoordinatorShard shard) : ShardOperation, IProduceObserver
{
    private readonly List<TicketAnswer> _answers = [];

    /// <summary>How long it is.</summary>
    internal abstract int Bytes { get; }

    /// <summary>Once answered: whether the machine may differ from the log because of it.</summary>
    internal abstract bool HasFailed { get; }

    /// <summary>Once answered: how it ended.</summary>
    internal ProduceOutcome Outcome { get; private set; }

    /// <summary>In which of the shard's lives it was appended; see <see cref="InFlightBatches"/>.</summary>
    internal int Life { get; set; }

    /// <summary>Whether the partition has answered it.</summary>
    internal bool IsAnswered { get; set; }

    /// <summary>Called when everything in the batch is committed; for work that no client waits for.</summary>
    internal Action? Committed { get; set; }

    /// <summary>The answers that wait for it.</summary>
    internal IReadOnlyList<TicketAnswer> Answers => _answers;

    internal void Await(in TicketAnswer answer) => _answers.Add(answer);

    /// <inheritdoc/>
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        Outcome = outcome;
        shard.Post(this);
    }

    /// <inheritdoc/>
    internal override void Execute(CoordinatorShard shard) => shard.Completed(this);
}
