namespace RaftLog.Admin.Models;

/// <summary>A summary of a consumer group.</summary>
/// <param name="Id">The group.id.</param>
/// <param name="Type">The group protocol: classic, consumer or share.</param>
/// <param name="State">The Kafka group state, such as Stable.</param>
/// <param name="Coordinator">The broker id of the group coordinator.</param>
/// <param name="Members">The number of members; null without Describe on the group.</param>
/// <param name="Topics">The topics with committed offsets.</param>
/// <param name="Lag">The total lag; null if there are no committed offsets or an end offset is unknown.</param>
internal sealed record GroupSummary(
    string Id,
    string Type,
    string State,
    int Coordinator,
    int? Members,
    IReadOnlyList<string> Topics,
    long? Lag
);
