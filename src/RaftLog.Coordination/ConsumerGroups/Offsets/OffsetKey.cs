namespace RaftLog.Coordination.ConsumerGroups.Offsets;

internal readonly record struct OffsetKey(string GroupId, string Topic, int Partition);
