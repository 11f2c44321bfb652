namespace RaftLog.ClusterSimulator.Disks;

/// <summary>The way in which a seed fills the small volumes.</summary>
internal enum DiskFilling
{
    Records,

    /// <summary>A compacted topic whose dirty ratio is never reached. It must not need the operator.</summary>
    SupersededRecords,

    /// <summary>A compacted topic with a long <c>min.compaction.lag.ms</c>.</summary>
    YoungSupersededRecords,
    PausedCleaner,
    LiveKeys,

    /// <summary>A queue whose operator starts the workers.</summary>
    WaitingJobs,

    /// <summary>A queue whose operator gives up the jobs.</summary>
    AbandonedJobs,
    StoreOutage,

    /// <summary>A corrupt snapshot makes a broker copy its largest log again.</summary>
    Quarantine,

    /// <summary>Another program takes all space that becomes free, while a group commits offsets.</summary>
    OtherProgram,
    OtherProgramsInodes,
    SmallSegments,
}
