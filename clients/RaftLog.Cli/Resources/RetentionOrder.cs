using RaftLog.Cli.Topics;
using Kafka = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Orders a topic's config changes around those of the broker defaults, so that no state in between deletes records
/// that both the old and the new configs keep.
/// </summary>
/// <param name="changedDefaults">The broker defaults that the plan sets or deletes.</param>
internal sealed class RetentionOrder(IEnumerable<string> changedDefaults)
{
    private static readonly string[] Configs =
    [
        .. TopicConfigChange.DestructiveConfigs,
        Kafka.MinCompactionLagMs,
        Kafka.DeleteRetentionMs,
        "remote.storage.enable",
        "remote.log.delete.on.disable",
    ];

    private readonly string[] _changedDefaults = [.. Configs.IntersectBy(changedDefaults, DefaultOf)];

    /// <summary>True for a topic config or broker default that decides which records are kept.</summary>
    internal static bool MayDelete(string name) =>
        Array.Exists(Configs, each => name == each || name == DefaultOf(each));

    /// <summary>True if an override must stay until its default has changed.</summary>
    internal bool AwaitsDefault(string name) => _changedDefaults.Contains(name);

    /// <summary>
    /// Each limit acts on its own, but the cleanup policy decides whether the limits apply. So the policy and a limit
    /// must change in one request.
    /// </summary>
    /// <param name="before">The configs that change before the defaults.</param>
    /// <param name="after">The configs that change after the defaults.</param>
    /// <param name="overrides">The configs that the topic has before the plan.</param>
    internal bool IsSafe(ICollection<string> before, ICollection<string> after, IEnumerable<string> overrides)
    {
        var requests = ((IEnumerable<string>[])[before, _changedDefaults.Except(overrides).Except(before), after])
            .Where(static names => names.Any(MayDelete))
            .ToList();
        return requests.Count < 2 || !requests.Exists(static names => names.Contains(Kafka.CleanupPolicy));
    }

    /// <summary>Returns the dynamic broker config that supplies a topic config's default, or null.</summary>
    private static string? DefaultOf(string name) =>
        Kafka.Registry.Find(name)?.Synonyms is [var first, ..] ? first.BrokerName : null;
}
