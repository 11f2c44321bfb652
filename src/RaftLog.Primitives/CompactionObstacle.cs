namespace RaftLog.Primitives;

/// <summary>The reason that compaction cannot free a log's space now.</summary>
public enum CompactionObstacle
{
    /// <summary>Compaction runs by itself.</summary>
    None,

    /// <summary>The records are younger than <c>min.compaction.lag.ms</c>.</summary>
    MinLag,

    /// <summary>The records follow the start of an open transaction.</summary>
    OpenTransaction,

    /// <summary><c>log.cleaner.threads</c> is 0.</summary>
    CleanerPaused,

    /// <summary>The rewrite of a segment does not fit on the disk.</summary>
    NoSpace,
}
