using System.Net;

namespace RaftLog.Client;

/// <summary>A node to add as a voter of the metadata quorum.</summary>
/// <param name="Id">The node id.</param>
/// <param name="DirectoryId">The node's <see cref="QuorumMember.DirectoryId"/>.</param>
public sealed record NewVoter(int Id, Guid DirectoryId)
{
    /// <summary>
    /// The endpoints for other voters, keyed by listener name. Required by Apache Kafka, but not by RaftLog.
    /// </summary>
    public IDictionary<string, DnsEndPoint> Listeners { get; init; } = new Dictionary<string, DnsEndPoint>();
}
