namespace RaftLog.Protocol.Messages;

/// <summary>DeleteRecords (key 21), request, versions 0-2. Advances the log start offset of partitions.</summary>
[KafkaMessage(ApiKey.DeleteRecords, MessageKind.Request, "0-2", Flexible = "2+")]
public sealed partial class DeleteRecordsRequest
{
    public partial List<DeleteRecordsTopic> Topics { get; set; }

    public partial int TimeoutMs { get; set; }

    public sealed partial class DeleteRecordsTopic
    {
        public partial string Name { get; set; }

        public partial List<DeleteRecordsPartition> Partitions { get; set; }
    }

    public sealed partial class DeleteRecordsPartition
    {
        public partial int PartitionIndex { get; set; }

        /// <summary>The first offset to keep; -1 for the high watermark.</summary>
        public partial long Offset { get; set; }
    }
}

/// <summary>DeleteRecords (key 21), response, versions 0-2. The new log start offset per partition.</summary>
[KafkaMessage(ApiKey.DeleteRecords, MessageKind.Response, "0-2", Flexible = "2+")]
public sealed partial class DeleteRecordsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<DeleteRecordsTopicResult> Topics { get; set; }

    public sealed partial class DeleteRecordsTopicResult
    {
        public partial string Name { get; set; }

        public partial List<DeleteRecordsPartitionResult> Partitions { get; set; }
    }

    public sealed partial class DeleteRecordsPartitionResult
    {
        public partial int PartitionIndex { get; set; }

        public partial long LowWatermark { get; set; }

        public partial ErrorCode ErrorCode { get; set; }
    }
}
