namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>Identifies a group member in log messages.</summary>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's address, in Kafka's format: <c>/10.0.0.7</c>.</param>
public readonly record struct MemberIdentity(string GroupId, string ClientId, string ClientHost);
