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
    private readonly string[] _changedDefaults =
    [
        .. RetentionChange.Configs.IntersectBy(changedDefaults, RetentionChange.DefaultOf),
    ];

    /// <summary>True if an override must stay until its default has changed.</summary>
    internal bool AwaitsDefault(string name) => _changedDefaults.Contains(name);

    /// <summary>
    /// Each limit acts on its own, but the cleanup policy and the share retention policy decide whether the limits
    /// apply. So a policy and a limit must change in one request. Only a share retention policy that stops waiting
    /// before the limits have changed is unsafe.
    /// </summary>
    /// <param name="before">The configs that change before the defaults, with their new values.</param>
    /// <param name="after">The configs that change after the defaults.</param>
    /// <param name="overrides">The configs that the topic has before the plan.</param>
    internal bool IsSafe(
        Dictionary<string, string?> before,
        ICollection<string> after,
        Dictionary<string, string> overrides
    )
    {
        var stopsWaiting = new RetentionChange(name => overrides.GetValueOrDefault(name), before).StopsWaiting;
        var relevant = RetentionChange.Configs.Where(name => stopsWaiting || name != Kafka.ShareRetentionPolicy);
        var defaults = _changedDefaults.Except(overrides.Keys).Except(before.Keys);
        var requests = ((IEnumerable<string>[])[before.Keys, defaults, after])
            .Where(names => names.Intersect(relevant).Any())
            .ToList();
        return requests.Count < 2
            || !(stopsWaiting || requests.Exists(static names => names.Contains(Kafka.CleanupPolicy)));
    }
}
