using System.Globalization;
using RaftLog.Cli.Topics;
using Kafka = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Finds the overrides whose removal would delete a topic's present records. A file from another cluster lacks that
/// cluster's static defaults, which a mirror has stored as overrides. So only a stated value may shorten the retention.
/// </summary>
/// <param name="admin">Reads the defaults and the offsets.</param>
/// <param name="wantedDefaults">The broker defaults that the plan sets.</param>
/// <param name="ct">Cancels the requests.</param>
internal sealed class PrunedRetention(
    AdminClient admin,
    Dictionary<string, string> wantedDefaults,
    CancellationToken ct
)
{
    private static readonly string[] Names =
    [
        Kafka.RetentionMs,
        Kafka.RetentionBytes,
        Kafka.CleanupPolicy,
        Kafka.MinCompactionLagMs,
        Kafka.DeleteRetentionMs,
    ];

    private Dictionary<string, string?>? _brokerConfigs;

    /// <summary>Returns the reason to reject the removal of the overrides that the file lacks, or null.</summary>
    internal async Task<string?> FindLossAsync(
        string topic,
        Dictionary<string, string> wanted,
        Dictionary<string, string> current
    )
    {
        if (Names.Intersect(current.Keys).Except(wanted.Keys).ToList() is not [_, ..] pruned)
            return null;
        var broker = (await admin.DescribeClusterAsync(ct)).Brokers.First(static each => !each.IsFenced).Id;
        _brokerConfigs ??= (await admin.DescribeBrokerConfigAsync(broker, ct)).ToDictionary(
            static each => each.Key,
            static each => each.Value.Value
        );
        var defaults = pruned.ToDictionary(static name => name, DefaultOf);
        var change = new RetentionChange(
            name => wanted.GetValueOrDefault(name) ?? current.GetValueOrDefault(name) ?? DefaultOf(name),
            defaults
        );
        return await change.DeletesPresentRecordsAsync(admin, topic, ct)
            ? $"It has records that the default {Phrases.List(defaults.Select(static each => $"{each.Key}={each.Value}"))} would delete. Add the present {Phrases.List(pruned.Select(name => $"{name}={current[name]}"))} to the file, or state the shorter retention there."
            : null;
    }

    private string? DefaultOf(string name) =>
        (
            from synonym in Kafka.Registry.Find(name)?.Synonyms ?? []
            let value = wantedDefaults.GetValueOrDefault(synonym.BrokerName)
                ?? _brokerConfigs?.GetValueOrDefault(synonym.BrokerName)
            where value is not null
            select long.TryParse(value, CultureInfo.InvariantCulture, out var number) && number > 0
                ? (number * synonym.Multiplier).ToString(CultureInfo.InvariantCulture)
                : value
        ).FirstOrDefault() ?? Kafka.Registry.Find(name)?.Default;
}
