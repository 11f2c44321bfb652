namespace RaftLog.Protocol.Messages;

/// <summary>
/// DeleteShareGroupOffsets (key 92), request, version 0. Deletes an empty share group's state for some topics.
/// </summary>
[KafkaMessage(ApiKey.DeleteShareGroupOffsets, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class DeleteShareGroupOffsetsRequest
{
    public partial string GroupId { get; set; }

    public partial List<Topic> Topics { get; set; }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }
    }
}

/// <summary>
/// DeleteShareGroupOffsets (key 92), response, version 0. One result per topic.
/// </summary>
[KafkaMessage(ApiKey.DeleteShareGroupOffsets, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class DeleteShareGroupOffsetsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    public partial List<Topic> Responses { get; set; }

    public sealed partial class Topic
    {
        public partial string TopicName { get; set; }

        public partial Guid TopicId { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
