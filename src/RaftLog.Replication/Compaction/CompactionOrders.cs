using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>Compaction's part of a partition's replicated state: the last order. For the pump only.</summary>
internal sealed class CompactionOrders
{
    private readonly Queue<(LogIndex Index, CompactionOrder Order)> _uncommitted = new();

    /// <summary>The last one that is committed.</summary>
    internal CompactionOrder InForce { get; private set; } = CompactionOrder.None;

    /// <summary>True when one is appended behind <see cref="InForce"/>.</summary>
    internal bool HasUncommitted => _uncommitted.Count > 0;

    /// <summary>The bytes of the last one that was appended, for a snapshot; empty when there is none.</summary>
    internal ReadOnlyMemory<byte> Last { get; private set; }

    /// <summary>How far all replicas had compacted their logs, by the last one that was appended.</summary>
    internal Offset MarkedEnd { get; private set; }

    /// <summary>The end of the last one that was appended.</summary>
    internal Offset OrderedEnd { get; private set; }

    /// <summary>Takes in an order from the entry at <paramref name="index"/>, or from the snapshot that ends there.</summary>
    internal CompactionOrder Replay(LogIndex index, ReadOnlySpan<byte> command)
    {
        var order = CompactionOrder.Read(command);
        _uncommitted.Enqueue((index, order));
        Last = command.ToArray();
        MarkedEnd = CompactionPlanner.MarkedEnd(order);
        OrderedEnd = order.End;
        return order;
    }

    internal void Committed(LogIndex index)
    {
        while (_uncommitted.TryPeek(out var next) && next.Index <= index) InForce = _uncommitted.Dequeue().Order;
    }

    /// <summary>The log is about to be replayed again. What was committed stays so.</summary>
    internal void Clear()
    {
        _uncommitted.Clear();
        Last = default;
        MarkedEnd = OrderedEnd = Offset.Zero;
    }
}
