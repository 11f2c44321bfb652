namespace RaftLog.Replication.Settings;

/// <summary>How retention treats records that a share group has not finished (<c>share.retention.policy</c>).</summary>
public enum ShareRetention
{
    /// <summary>Retention deletes them.</summary>
    Delete,

    /// <summary>Retention keeps them.</summary>
    Wait,

    /// <summary>Retention keeps them until they have a dead letter.</summary>
    DeadLetter,
}
