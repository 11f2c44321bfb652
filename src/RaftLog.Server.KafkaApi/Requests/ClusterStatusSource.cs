using RaftLog.Coordination.Metadata;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Serves the status query of a DescribeCluster request, filtered by the client's ACLs (ADR 0032).</summary>
/// <returns>The status as UTF-8 JSON, or an error.</returns>
internal delegate Task<(MetadataResult Result, byte[]? Json)> ClusterStatusSource(ClientIdentity client, string query);
