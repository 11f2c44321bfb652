using System.Net;

namespace RaftLog.Client;

/// <summary>A member that is to vote on a cluster's metadata.</summary>
/// <param name="Id">Its number.</param>
/// <param name="DirectoryId">Its <see cref="QuorumMember.DirectoryId"/>.</param>
public sealed record NewVoter(int Id, Guid DirectoryId)
{
    /// <summary>Where other voters reach it, by the listener's name. Apache Kafka needs this; RaftLog knows it.</summary>
    public IDictionary<string, DnsEndPoint> Listeners { get; init; } = new Dictionary<string, DnsEndPoint>();
}
