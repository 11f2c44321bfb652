using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.State;

/// <summary>
/// The questions about a partition's state whose answers depend on other sections. A feature asks here, so that it need
/// not know the other features. Pump only unless noted.
/// </summary>
internal interface IPartitionState : IReplicatedState
{
    /// <summary>The log start offset set by committed trims. The log on disk may start earlier or later.</summary>
    Offset LogStartOffset { get; }

    /// <summary>The offset below which records may be only in the object store.</summary>
    Offset LocalStart { get; }

    /// <summary>True if corruption hides the outcome of a transaction.</summary>
    bool HasUndecidedTransactions { get; }

    /// <summary>True if the partition has objects in the object store. Thread-safe.</summary>
    bool HasObjects { get; }

    /// <summary>True if the object store has the offset. Thread-safe.</summary>
    bool IsUploaded(Offset offset);

    /// <summary>Returns the first readable offset of a replica whose log starts at the given offset.</summary>
    Offset FirstReadable(Offset firstLocal);

    /// <summary>Returns the snapshot parts that a backup carries to another cluster.</summary>
    byte[] ToBackup();

    /// <summary>
    /// Lists the commands that must precede a compaction order, because the order removes earlier ones.
    /// </summary>
    IEnumerable<byte[]> Checkpoints();

    /// <summary>True if compaction removes the command. Thread-safe.</summary>
    bool IsRemovedByCompaction(ReadOnlySpan<byte> command);
}
