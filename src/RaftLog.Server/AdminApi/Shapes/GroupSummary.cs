namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A consumer group in figures.</summary>
/// <param name="Id">Its group.id.</param>
/// <param name="Type">Its protocol: classic or consumer.</param>
/// <param name="State">Kafka's name for its state, such as Stable.</param>
/// <param name="Coordinator">The broker that coordinates it.</param>
/// <param name="Members">How many members it has; null without Describe on it.</param>
/// <param name="Topics">The topics it has committed offsets for.</param>
/// <param name="Lag">Records behind these offsets; null when there are none, or the end of a partition is not known.</param>
internal sealed record GroupSummary(string Id, string Type, string State, int Coordinator, int? Members, IReadOnlyList<string> Topics, long? Lag);
