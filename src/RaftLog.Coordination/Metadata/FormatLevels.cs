using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using static RaftLog.Configs.ClusterFeatures;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The format level that each metadata record and dynamic config needs. The controller writes nothing above the
/// cluster's level, so every release that supports that level can read and change all metadata (ADR 0008).
/// </summary>
public static class FormatLevels
{
    /// <summary>Returns the level at which a topic, broker or group config may be set.</summary>
    public static int OfConfig(string name) =>
        (
            TopicConfigs.Registry.Find(name) ?? GroupConfigs.Registry.Find(name) ?? BrokerConfigs.Registry.Find(name)
        )?.FormatLevel
        ?? FormatLevelMin;

    /// <summary>Returns the level at which a record may be written.</summary>
    public static int Of(MetadataRecord record) =>
        Math.Max(
            Of(record.Type),
            record switch
            {
                SetTopicConfigsRecord topic => Of(topic.Changes),
                SetBrokerConfigsRecord broker => Of(broker.Changes),
                SetGroupConfigsRecord group => Of(group.Changes),
                _ => FormatLevelMin,
            }
        );

    /// <summary>
    /// Returns the first record that needs a higher level than the cluster has at that point, or null.
    /// </summary>
    public static MetadataRecord? FindPremature(MetadataImage image, IEnumerable<MetadataRecord> records)
    {
        var level = image.FormatLevel;
        foreach (var record in records)
        {
            if (record is FormatLevelRecord raised)
                level = raised.Level;
            if (Of(record) > level)
                return record;
        }

        return null;
    }

    /// <summary>Returns the highest level that all registered brokers support.</summary>
    public static int SupportedFormatLevel(this MetadataImage image) =>
        image.Brokers.IsEmpty ? image.FormatLevel : image.Brokers.Values.Min(static broker => broker.FormatLevelMax);

    /// <summary>Returns an error message with the next step if the cluster is below a level; otherwise null.</summary>
    /// <param name="level">The level that is needed.</param>
    /// <param name="subject">The start of the message, in the singular, such as "The schema registry".</param>
    public static string? CheckFormatLevel(this MetadataImage image, int level, string subject) =>
        image.FormatLevel >= level ? null : image.NeedsFormatLevel(level, subject);

    /// <summary>Returns the message of <see cref="CheckFormatLevel"/> for a cluster below the level.</summary>
    public static string NeedsFormatLevel(this MetadataImage image, int level, string subject)
    {
        var behind = image.Brokers.Values.Where(broker => broker.FormatLevelMax < level).ToList();
        return $"{subject} needs format level {level}, but the cluster is at level {image.FormatLevel}. "
            + (
                behind.Count > 0
                    ? $"First upgrade or unregister these brokers: {string.Join(", ", behind.Select(static broker => broker.Id))}."
                    : $"To raise the level, which prevents a downgrade: raftlog cluster features upgrade {FormatLevelFeature}"
            );
    }

    /// <summary>Returns an error message if one of the configs cannot be set yet; otherwise null.</summary>
    internal static string? CheckConfigLevels(this MetadataImage image, IEnumerable<string> names) =>
        names
            .Select(name => image.CheckFormatLevel(OfConfig(name), name))
            .FirstOrDefault(static error => error is not null);

    /// <summary>A new type takes a number above all others, and cannot be written until it has a level here.</summary>
    internal static int Of(MetadataRecordType type) =>
        type switch
        {
            > MetadataRecordType.None and <= MetadataRecordType.TopicRecovery => FormatLevelMin,
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "The record type has no format level."),
        };

    /// <summary>Deleting a config needs no level, so that a config from before this check can be removed.</summary>
    private static int Of(IEnumerable<ConfigChange> changes) =>
        changes
            .Select(static change => change.Value is null ? FormatLevelMin : OfConfig(change.Name))
            .Append(FormatLevelMin)
            .Max();
}
