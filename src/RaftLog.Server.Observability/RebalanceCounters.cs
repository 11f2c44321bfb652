using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Counts rebalances by group and reason, for a limited number of groups. Thread-safe.</summary>
internal sealed class RebalanceCounters(Counter counter, int groupsMax)
{
    private const string Others = "(others)";

    private readonly Dictionary<string, HashSet<string>> _reasonsByGroup = new(StringComparer.Ordinal);

    /// <summary>The groups whose last rebalance no scrape has reported yet.</summary>
    private readonly HashSet<string> _unreported = new(StringComparer.Ordinal);

    internal void Count(string group, string reason)
    {
        lock (_reasonsByGroup)
        {
            if (_reasonsByGroup.Count < groupsMax)
                _reasonsByGroup.TryAdd(group, []);
            if (_reasonsByGroup.TryGetValue(group, out var reasons))
            {
                reasons.Add(reason);
                _unreported.Add(group);
            }

            counter.WithLabels(reasons is null ? Others : group, reason).Inc();
        }
    }

    /// <summary>Removes the reported series of all other groups, which makes room for new groups.</summary>
    internal void Retain(IEnumerable<string> groups)
    {
        lock (_reasonsByGroup)
        {
            foreach (var group in _reasonsByGroup.Keys.Except(groups).Except(_unreported).ToList())
            {
                foreach (var reason in _reasonsByGroup[group])
                    counter.RemoveLabelled(group, reason);
                _reasonsByGroup.Remove(group);
            }

            _unreported.Clear();
        }
    }
}
