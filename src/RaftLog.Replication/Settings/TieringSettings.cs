using RaftLog.Configs;

namespace RaftLog.Replication.Settings;

/// <summary>The tiered storage configs of a topic.</summary>
public readonly record struct TieringSettings
{
    /// <summary>Reads the effective configs.</summary>
    public TieringSettings(TopicSettings topic, bool isEnabled)
    {
        Uploads = isEnabled && !topic.Get(TopicConfigs.RemoteLogCopyDisable);
        DeletesObjects = !isEnabled && topic.Get(TopicConfigs.RemoteLogDeleteOnDisable);
        LocalRetentionMs = topic.Get(TopicConfigs.LocalRetentionMs) is >= 0 and var ms ? ms : null;
        LocalRetentionBytes = topic.Get(TopicConfigs.LocalRetentionBytes) is >= 0 and var bytes ? bytes : null;
    }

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
