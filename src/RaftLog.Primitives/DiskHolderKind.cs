namespace RaftLog.Primitives;

/// <summary>The uses of a volume's space. Each kind is released in its own way (ADR 0042).</summary>
public enum DiskHolderKind
{
    /// <summary>Records that retention or a trim can delete.</summary>
    RetainedRecords,

    /// <summary>Segments that compaction has not examined, and whose records may be superseded.</summary>
    UncompactedRecords,

    /// <summary>The latest values of a topic that is only compacted.</summary>
    CompactedRecords,

    /// <summary>Segments for which retention waits, because a share group has not finished their records.</summary>
    UnfinishedJobs,

    /// <summary>A queue's segments that every share group has finished.</summary>
    FinishedJobs,

    /// <summary>Segments that cannot be evicted before their upload.</summary>
    AwaitingUpload,

    /// <summary>The local copies of uploaded segments.</summary>
    UploadedRecords,

    /// <summary>Records whose retention follows a mirror's source.</summary>
    MirroredRecords,

    /// <summary>The records of the brokers' own topics.</summary>
    InternalTopics,

    /// <summary>The snapshots at the starts of segments.</summary>
    Snapshots,

    /// <summary>The logs that the broker has replaced.</summary>
    Quarantine,

    /// <summary>The disk reserve, the WAL, the metadata log and the witnesses.</summary>
    BrokerFiles,

    /// <summary>Everything else on the volume.</summary>
    OtherPrograms,
}
