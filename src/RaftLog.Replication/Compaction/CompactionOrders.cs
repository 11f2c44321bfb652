using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>Tracks the latest compaction order in a partition's replicated state. Used only on the pump.</summary>
internal sealed class CompactionOrders
{
    private readonly Queue<(LogIndex Index, CompactionOrder Order)> _uncommitted = new();

    /// <summary>The last committed compaction order.</summary>
    internal CompactionOrder LastCommitted { get; private set; } = CompactionOrder.None;

    /// <summary>True if an uncommitted order follows <see cref="LastCommitted"/>.</summary>
    internal bool HasUncommitted => _uncommitted.Count > 0;

    /// <summary>The last appended compaction order, serialized for snapshots; empty if there is none.</summary>
    internal ReadOnlyMemory<byte> Last { get; private set; }

    /// <summary>The offset up to which all replicas had compacted, according to the last appended order.</summary>
    internal Offset MarkedEnd { get; private set; }

    /// <summary>The end offset of the last appended compaction order.</summary>
    internal Offset OrderedEnd { get; private set; }

    /// <summary>
    /// Applies an order from the entry at <paramref name="index"/>, or from the snapshot that ends there.
    /// </summary>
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
        while (_uncommitted.TryPeek(out var next) && next.Index <= index)
            LastCommitted = _uncommitted.Dequeue().Order;
    }

    /// <summary>Resets the state before the log is replayed. The committed order is kept.</summary>
    internal void Clear()
    {
        _uncommitted.Clear();
        Last = default;
        MarkedEnd = OrderedEnd = Offset.Zero;
    }
}
