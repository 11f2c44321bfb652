namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>What an offset is committed for.</summary>
internal readonly record struct OffsetKey(string GroupId, string Topic, int Partition);
