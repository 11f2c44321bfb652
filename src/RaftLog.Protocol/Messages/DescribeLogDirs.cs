namespace RaftLog.Protocol.Messages;

/// <summary>DescribeLogDirs (key 35), request, versions 0-5. Queries each replica's disk usage.</summary>
[KafkaMessage(ApiKey.DescribeLogDirs, MessageKind.Request, "0-5", Flexible = "2+")]
public sealed partial class DescribeLogDirsRequest
{
    /// <summary>Null for all topics.</summary>
    [Field("0+", Nullable = "0+")]
    public partial List<DescribableLogDirTopic>? Topics { get; set; }

    public sealed partial class DescribableLogDirTopic
    {
        public partial string Topic { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>DescribeLogDirs (key 35), response, versions 0-5. Sizes by directory, topic and partition.</summary>
[KafkaMessage(ApiKey.DescribeLogDirs, MessageKind.Response, "0-5", Flexible = "2+")]
public sealed partial class DescribeLogDirsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    [Field("3+")]
    public partial ErrorCode ErrorCode { get; set; }

    public partial List<DescribeLogDirsResult> Results { get; set; }

    public sealed partial class DescribeLogDirsResult
    {
        public partial ErrorCode ErrorCode { get; set; }

        public partial string LogDir { get; set; }

        public partial List<DescribeLogDirsTopic> Topics { get; set; }

        [Field("4+", Default = -1)]
        public partial long TotalBytes { get; set; }

        [Field("4+", Default = -1)]
        public partial long UsableBytes { get; set; }

        [Field("5+")]
        public partial bool IsCordoned { get; set; }
    }

    public sealed partial class DescribeLogDirsTopic
    {
        public partial string Name { get; set; }

        public partial List<DescribeLogDirsPartition> Partitions { get; set; }
    }

    public sealed partial class DescribeLogDirsPartition
    {
        public partial int PartitionIndex { get; set; }

        public partial long PartitionSize { get; set; }

        public partial long OffsetLag { get; set; }

        public partial bool IsFutureKey { get; set; }
    }
}
