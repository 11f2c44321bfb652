namespace RaftLog.Admin.Models;

/// <summary>A summary of a consumer group.</summary>
/// <param name="Id">The group.id.</param>
/// <param name="Type">The group protocol: classic, consumer or share.</param>
/// <param name="State">The Kafka group state, such as Stable.</param>
/// <param name="Coordinator">The broker id of the group coordinator.</param>
/// <param name="Members">The number of members; null without Describe on the group.</param>
/// <param name="Topics">The topics with committed offsets or assigned partitions.</param>
/// <param name="Lag">The total lag; null unless it is known exactly.</param>
/// <param name="LagRange">The bounds of the total lag; null if the group has no partition.</param>
/// <param name="LagMs">The bounds of the oldest unread record's age.</param>
/// <param name="IsNearRetention">True if unread records are close to the retention limit.</param>
/// <param name="DeadLetters">Only for a share group that has a dead-letter topic.</param>
internal sealed record GroupSummary(
    string Id,
    string Type,
    string State,
    int Coordinator,
    int? Members,
    IReadOnlyList<string> Topics,
    long? Lag,
    CountRange? LagRange = null,
    CountRange? LagMs = null,
    bool IsNearRetention = false,
    DeadLetters? DeadLetters = null
);
