namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The protocol a group uses.</summary>
public enum GroupType : byte
{
    /// <summary>Client-side assignment (JoinGroup, SyncGroup). Also used for groups that only have offsets.</summary>
    Classic,

    /// <summary>Server-side assignment (KIP-848).</summary>
    Consumer,

    /// <summary>Members share partitions and acknowledge single records (KIP-932).</summary>
    Share,
}
