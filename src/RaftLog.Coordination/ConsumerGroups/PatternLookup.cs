using RaftLog.Coordination.Patterns;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The state machine's response to a heartbeat whose regular expression must first be matched against the topic names.
/// The heartbeat has not changed any state yet. The host matches the expression outside the coordinator's pump, then
/// submits the heartbeat again with this lookup.
/// </summary>
/// <param name="Pattern">The member's expression.</param>
/// <param name="Topics">The topics to match it against.</param>
public sealed record PatternLookup(string Pattern, TopicView Topics)
{
    /// <summary>The outcome; null when the host was too busy to match the expression.</summary>
    public PatternResult? Result { get; init; }

    /// <summary>
    /// The names to match, in ordinal order. An expression never matches internal topics. Thread-safe.
    /// </summary>
    public IEnumerable<string> Candidates => Topics.ExternalNames;
}
