using System.Globalization;

namespace RaftLog.Configs;

/// <summary>Finds the limits that a topic's other configs disable. They are not errors, as in Kafka.</summary>
/// <param name="valueOf">Returns a config's value after the change; null if it is not known.</param>
public sealed class ConfigEffects(Func<string, string?> valueOf)
{
    private CleanupPolicy? Policy =>
        valueOf(TopicConfigs.CleanupPolicy) is { } list ? TopicConfigs.ParseCleanupPolicy(list) : null;

    /// <summary>Returns a sentence for each config that will not remove the records that it describes.</summary>
    public IEnumerable<string> WarnOf(IEnumerable<string> names) =>
        from name in names
        where !(NumberOf(name) < 0) // A negative limit is none.
        let problem = FindProblem(name)
        where problem is not null
        select $"{name} {problem}";

    private string? FindProblem(string name)
    {
        if (name == TopicConfigs.RetentionMs || name == TopicConfigs.RetentionBytes)
            return OfRetention(name);
        if (name == TopicConfigs.LocalRetentionMs || name == TopicConfigs.LocalRetentionBytes)
            return OfLocalRetention();
        if (name == TopicConfigs.MessageTimestampDifferenceMaxMs)
            return "has no effect. Set message.timestamp.before.max.ms and message.timestamp.after.max.ms instead.";
        var isOfCompaction =
            name == TopicConfigs.MinCleanableDirtyRatio
            || name == TopicConfigs.MaxCompactionLagMs
            || name == TopicConfigs.DeleteRetentionMs;
        return isOfCompaction && Policy?.HasFlag(CleanupPolicy.Compact) == false
            ? "has no effect, because cleanup.policy does not include compact."
            : null;
    }

    private string? OfRetention(string name)
    {
        if (Policy?.HasFlag(CleanupPolicy.Delete) == false)
            return "has no effect, because cleanup.policy does not include delete. With it, retention also deletes the latest values of old keys.";
        if (valueOf(TopicConfigs.ShareRetentionPolicy)?.Trim() == TopicConfigs.ShareRetentionWait)
            return "does not delete the jobs that a share group has not finished, because share.retention.policy is wait. To free their space, start the workers, or trim the topic.";
        return name == TopicConfigs.RetentionBytes && NumberOf(name) < NumberOf(TopicConfigs.SegmentBytes)
            ? "is below segment.bytes, and retention deletes only whole segments. Lower segment.bytes too, or trim the topic."
            : null;
    }

    private string? OfLocalRetention() =>
        FlagOf(TopicConfigs.RemoteStorageEnable) == false ? "has no effect, because remote.storage.enable is false."
        : FlagOf(TopicConfigs.RemoteLogCopyDisable) == true ? "has no effect while remote.log.copy.disable is true."
        : Policy?.HasFlag(CleanupPolicy.Compact) == true ? "has no effect, because a compacted topic is never evicted."
        : null;

    private long? NumberOf(string name) =>
        long.TryParse(valueOf(name), CultureInfo.InvariantCulture, out var number) ? number : null;

    private bool? FlagOf(string name) => bool.TryParse(valueOf(name), out var flag) ? flag : null;
}
