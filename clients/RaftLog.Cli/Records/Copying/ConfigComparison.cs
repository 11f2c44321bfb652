using System.Globalization;
using RaftLog.Configs;
using Kafka = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Records.Copying;

/// <summary>Finds the configs in which a copy's target keeps or accepts less than its source.</summary>
/// <param name="source">The source's configs; empty if the user may not describe them.</param>
/// <param name="target">The target's configs.</param>
/// <param name="partitionRatio">The target's partition count divided by the source's.</param>
internal sealed class ConfigComparison(
    IReadOnlyDictionary<string, ConfigValue> source,
    IReadOnlyDictionary<string, ConfigValue> target,
    double partitionRatio
)
{
    /// <summary>The target's retention time, if it is shorter than the source's.</summary>
    internal TimeSpan? ShorterRetention =>
        RetentionOf(target, Kafka.RetentionMs) is var ms
        && ms < SourceRetentionOf(Kafka.RetentionMs)
        && ms < TimeSpan.MaxValue.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(ms)
            : null;

    internal long TargetBatchBytesMax => NumberOf(target, Kafka.MaxMessageBytes);

    /// <summary>Lists the differences that would silently lose or change copied records.</summary>
    /// <param name="hasExpiredRecords">True if some records are older than <see cref="ShorterRetention"/>.</param>
    internal IEnumerable<string> Losses(bool hasExpiredRecords)
    {
        if (hasExpiredRecords)
            yield return Describe(Kafka.RetentionMs, "retention would delete the older records at once");
        if (
            RetentionOf(target, Kafka.RetentionBytes) is < long.MaxValue and var bytes
            && bytes * Math.Min(1, partitionRatio) < SourceRetentionOf(Kafka.RetentionBytes)
        )
            yield return Describe(
                Kafka.RetentionBytes,
                $"retention may delete records at once{(partitionRatio < 1 ? " from its fewer partitions" : "")}"
            );
        if (HasPolicy(target, CleanupPolicy.Compact) && !HasPolicy(source, CleanupPolicy.Compact))
            yield return Describe(Kafka.CleanupPolicy, "compaction would keep only the last record of each key");
        if (ValueOf(target, Kafka.MessageTimestampType) == "LogAppendTime")
            yield return $"The target has {Kafka.MessageTimestampType}=LogAppendTime, so it would replace the records' timestamps.";
    }

    /// <summary>Lists the differences that take effect later, or make the target reject a record.</summary>
    /// <inheritdoc cref="Losses"/>
    internal IEnumerable<string> Warnings(bool hasExpiredRecords)
    {
        if (ShorterRetention is not null && !hasExpiredRecords)
            yield return Describe(Kafka.RetentionMs, "retention deletes the copies earlier");
        foreach (
            var name in (string[])
                [Kafka.MaxMessageBytes, Kafka.MessageTimestampBeforeMaxMs, Kafka.MessageTimestampAfterMaxMs]
        )
        {
            if (ValueOf(source, name) is not null && NumberOf(target, name) < NumberOf(source, name))
                yield return Describe(name, "the copy stops if a record exceeds that limit");
        }
    }

    /// <summary>A queue's topic can keep unfinished records beyond its limits.</summary>
    private bool KeepsUnfinishedRecords =>
        ValueOf(source, Kafka.ShareRetentionPolicy) is not (null or Kafka.ShareRetentionDelete);

    private static string? ValueOf(IReadOnlyDictionary<string, ConfigValue> configs, string name) =>
        configs.GetValueOrDefault(name).Value;

    private static long NumberOf(IReadOnlyDictionary<string, ConfigValue> configs, string name) =>
        long.TryParse(ValueOf(configs, name), CultureInfo.InvariantCulture, out var number) && number >= 0
            ? number
            : long.MaxValue;

    private static bool HasPolicy(IReadOnlyDictionary<string, ConfigValue> configs, CleanupPolicy policy) =>
        Kafka.ParseCleanupPolicy(ValueOf(configs, Kafka.CleanupPolicy)).HasFlag(policy);

    private static long RetentionOf(IReadOnlyDictionary<string, ConfigValue> configs, string name) =>
        HasPolicy(configs, CleanupPolicy.Delete) ? NumberOf(configs, name) : long.MaxValue;

    private long SourceRetentionOf(string name) => KeepsUnfinishedRecords ? long.MaxValue : RetentionOf(source, name);

    private string Describe(string name, string consequence)
    {
        if (source.Count == 0)
            return $"The target has {name}={ValueOf(target, name)}, so {consequence}. Comparing the source's configs needs DescribeConfigs.";
        var isRetention = name.StartsWith("retention.", StringComparison.Ordinal);
        var atSource =
            isRetention && !HasPolicy(source, CleanupPolicy.Delete)
                ? $"no retention ({Kafka.CleanupPolicy}={ValueOf(source, Kafka.CleanupPolicy)})"
            : isRetention && KeepsUnfinishedRecords
                ? $"{ValueOf(source, name)} with {Kafka.ShareRetentionPolicy}={ValueOf(source, Kafka.ShareRetentionPolicy)}"
            : ValueOf(source, name);
        return $"The target has {name}={ValueOf(target, name)} and the source has {atSource}, so {consequence}.";
    }
}
