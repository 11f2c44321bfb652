using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Serves the status query of a DescribeCluster request, filtered by the client's ACLs (ADR 0032).</summary>
/// <returns>The status as UTF-8 JSON, or null if the query is malformed.</returns>
internal delegate Task<byte[]?> ClusterStatusSource(ClientIdentity client, string query);
