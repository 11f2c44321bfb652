namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The context of a client's request to the coordinator.</summary>
/// <param name="Handle">The handle that receives the response.</param>
/// <param name="Version">The request's API version.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's address, in Kafka's format: <c>/10.0.0.7</c>.</param>
public readonly record struct GroupCaller(IRequestHandle Handle, short Version, string ClientId, string ClientHost)
{
    /// <summary>The client library's name from ApiVersions (KIP-511); null if the client has sent none.</summary>
    public string? Software { get; init; }
}
