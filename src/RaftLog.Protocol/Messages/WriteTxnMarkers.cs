namespace RaftLog.Protocol.Messages;

/// <summary>
/// WriteTxnMarkers (key 27), request, versions 0-2. Writes commit or abort markers to partitions; administrators use it
/// to abort a hanging transaction.
/// </summary>
[KafkaMessage(ApiKey.WriteTxnMarkers, MessageKind.Request, "0-2", Flexible = "1+")]
public sealed partial class WriteTxnMarkersRequest
{
    public partial List<WritableTxnMarker> Markers { get; set; }

    public sealed partial class WritableTxnMarker
    {
        public partial long ProducerId { get; set; }

        public partial short ProducerEpoch { get; set; }

        public partial bool TransactionResult { get; set; }

        public partial List<WritableTxnMarkerTopic> Topics { get; set; }

        public partial int CoordinatorEpoch { get; set; }

        [Field("2+", Ignorable = true)]
        public partial sbyte TransactionVersion { get; set; }
    }

    public sealed partial class WritableTxnMarkerTopic
    {
        public partial string Name { get; set; }

        public partial List<int> PartitionIndexes { get; set; }
    }
}

/// <summary>WriteTxnMarkers (key 27), response, versions 0-2. The outcome per marker and partition.</summary>
[KafkaMessage(ApiKey.WriteTxnMarkers, MessageKind.Response, "0-2", Flexible = "1+")]
public sealed partial class WriteTxnMarkersResponse
{
    public partial List<WritableTxnMarkerResult> Markers { get; set; }

    public sealed partial class WritableTxnMarkerResult
    {
        public partial long ProducerId { get; set; }

        public partial List<WritableTxnMarkerTopicResult> Topics { get; set; }
    }

    public sealed partial class WritableTxnMarkerTopicResult
    {
        public partial string Name { get; set; }

        public partial List<WritableTxnMarkerPartitionResult> Partitions { get; set; }
    }

    public sealed partial class WritableTxnMarkerPartitionResult
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }
    }
}
