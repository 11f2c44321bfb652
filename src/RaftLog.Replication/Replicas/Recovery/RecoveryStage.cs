namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>The steps that recovery has taken with a log. The stage only advances, so recovery ends.</summary>
internal enum RecoveryStage
{
    /// <summary>The log was opened without tolerating corruption, and replayed if it is intact.</summary>
    Strict,

    /// <summary>The log was opened again, and corrupt ranges before its end were skipped.</summary>
    RangesSkipped,

    /// <summary>The log was opened a third time, without its lost tail.</summary>
    TailGivenUp,

    /// <summary>The log was replayed despite its corruption, or closed.</summary>
    Settled,

    /// <summary>An empty log has replaced the corrupt log.</summary>
    Emptied,
}
