using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>What goes into one transaction.</summary>
/// <param name="Offsets">How far it takes the group.</param>
/// <param name="Records">All before these offsets whose output is not committed, each partition's in order.</param>
internal sealed record Round(List<(OwnedPartition Partition, long Offset)> Offsets, List<HandledRecord> Records);
