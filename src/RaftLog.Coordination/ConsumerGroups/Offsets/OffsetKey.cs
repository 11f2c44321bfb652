namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>The key of a committed offset.</summary>
internal readonly record struct OffsetKey(string GroupId, string Topic, int Partition);
