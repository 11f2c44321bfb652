namespace RaftLog.Replication.Settings;

/// <summary>The tiered storage configs of a topic.</summary>
public readonly record struct TieringSettings
{
    /// <summary>True if new records are uploaded. Existing objects stay readable, and expire, in either case.</summary>
    public bool Uploads { get; init; }

    /// <summary>True if changes do not wait for the upload interval.</summary>
    public bool UploadsAtOnce { get; init; }

    /// <summary>True if all objects are deleted, including the records that no replica has.</summary>
    public bool DeletesObjects { get; init; }

    /// <summary>The age in ms after which uploaded segments are evicted; null for no limit.</summary>
    public long? LocalRetentionMs { get; init; }

    /// <summary>The local size in bytes above which uploaded segments are evicted; null for no limit.</summary>
    public long? LocalRetentionBytes { get; init; }
}
