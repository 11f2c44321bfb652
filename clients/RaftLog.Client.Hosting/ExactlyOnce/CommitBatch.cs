using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>The contents of one transaction.</summary>
/// <param name="Offsets">The offsets to commit for the group.</param>
/// <param name="Records">
/// All records before these offsets whose output is uncommitted, in offset order per partition.
/// </param>
internal sealed record CommitBatch(List<(OwnedPartition Partition, long Offset)> Offsets, List<HandledRecord> Records);
