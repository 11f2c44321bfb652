namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>A member whose client may rejoin with the same id, while its application is processing records.</summary>
internal sealed record RejoiningMember(string Id, string ClientHost, string ClientId, int RebalanceTimeoutMs);
