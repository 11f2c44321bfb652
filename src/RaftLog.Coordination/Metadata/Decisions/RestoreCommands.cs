namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>The commands that messages advise for a partition whose records are only in a backup.</summary>
public static class RestoreCommands
{
    /// <summary>False for an internal topic, and for a mirrored one, whose mirror a replacement would end.</summary>
    public static bool CanReplace(MetadataImage image, TopicImage topic) =>
        image.Backup is not null && topic is { IsInternal: false, IsMirrored: false };

    /// <summary>Replaces the topic with its backup, and accepts the loss of this partition's later records.</summary>
    public static string Replace(string topic, int partition) =>
        $"raftlog topic restore {topic} --replace --accept {topic}-{partition}";

    /// <summary>Copies the topic from a backup's folder into a new topic.</summary>
    public static string Save(string topic, string folder) =>
        $"raftlog topic restore {topic} --from {folder} --as {topic}-backup";
}
