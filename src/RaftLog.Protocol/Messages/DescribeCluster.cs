namespace RaftLog.Protocol.Messages;

/// <summary>
/// DescribeCluster (key 60), request, versions 0-2. Queries the cluster's id, controller and brokers.
/// </summary>
[KafkaMessage(ApiKey.DescribeCluster, MessageKind.Request, "0-2", Flexible = "0+")]
public sealed partial class DescribeClusterRequest
{
    public partial bool IncludeClusterAuthorizedOperations { get; set; }

    [Field("1+", Default = 1)]
    public partial sbyte EndpointType { get; set; }

    [Field("2+")]
    public partial bool IncludeFencedBrokers { get; set; }

    /// <summary>RaftLog's extension (ADR 0032): a JSON query for the live status. Other brokers skip the tag.</summary>
    [Field("0+", Tag = 21068)]
    public partial string RaftLogStatusQuery { get; set; }
}

/// <summary>DescribeCluster (key 60), response, versions 0-2. The responding broker's view of the cluster.</summary>
[KafkaMessage(ApiKey.DescribeCluster, MessageKind.Response, "0-2", Flexible = "0+")]
public sealed partial class DescribeClusterResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("1+", Default = 1)]
    public partial sbyte EndpointType { get; set; }

    public partial string ClusterId { get; set; }

    [Field("0+", Default = -1)]
    public partial int ControllerId { get; set; }

    public partial List<DescribeClusterBroker> Brokers { get; set; }

    [Field("0+", Default = int.MinValue)]
    public partial int ClusterAuthorizedOperations { get; set; }

    /// <summary>RaftLog's extension: the live status as UTF-8 JSON. Sent only if the request has a query.</summary>
    [Field("0+", Tag = 21068)]
    public partial ReadOnlyMemory<byte> RaftLogStatus { get; set; }

    public sealed partial class DescribeClusterBroker
    {
        public partial int BrokerId { get; set; }

        public partial string Host { get; set; }

        public partial int Port { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Rack { get; set; }

        [Field("2+")]
        public partial bool IsFenced { get; set; }
    }
}
