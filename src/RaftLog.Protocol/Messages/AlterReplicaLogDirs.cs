namespace RaftLog.Protocol.Messages;

/// <summary>
/// AlterReplicaLogDirs (key 34), request, versions 0-2. Assigns replicas to a broker's log directories.
/// </summary>
[KafkaMessage(ApiKey.AlterReplicaLogDirs, MessageKind.Request, "0-2", Flexible = "2+")]
public sealed partial class AlterReplicaLogDirsRequest
{
    public partial List<AlterReplicaLogDir> Dirs { get; set; }

    public sealed partial class AlterReplicaLogDir
    {
        public partial string Path { get; set; }

        public partial List<AlterReplicaLogDirTopic> Topics { get; set; }
    }

    public sealed partial class AlterReplicaLogDirTopic
    {
        public partial string Name { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>AlterReplicaLogDirs (key 34), response, versions 0-2. An error for each replica.</summary>
[KafkaMessage(ApiKey.AlterReplicaLogDirs, MessageKind.Response, "0-2", Flexible = "2+")]
public sealed partial class AlterReplicaLogDirsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<AlterReplicaLogDirTopicResult> Results { get; set; }

    public sealed partial class AlterReplicaLogDirTopicResult
    {
        public partial string TopicName { get; set; }

        public partial List<AlterReplicaLogDirPartitionResult> Partitions { get; set; }
    }

    public sealed partial class AlterReplicaLogDirPartitionResult
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }
    }
}
