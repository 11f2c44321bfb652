namespace RaftLog.Replication.Replicas;

/// <summary>The outcome of a command on a group's state machine.</summary>
public enum CommandOutcome : byte
{
    /// <summary>The command and all state it depended on are committed.</summary>
    Committed,

    /// <summary>
    /// This replica is not the leader, or lost leadership before the commit. The outcome is unknown; retry.
    /// </summary>
    NotLeader,

    /// <summary>The disk is full or failed.</summary>
    StorageError,

    /// <summary>The group is closed.</summary>
    Closed,
}
