namespace RaftLog.Protocol.Messages;

/// <summary>JoinGroup (key 11), request, versions 0-9. Joins a classic consumer group.</summary>
[KafkaMessage(ApiKey.JoinGroup, MessageKind.Request, "0-9", Flexible = "6+")]
public sealed partial class JoinGroupRequest
{
    public partial string GroupId { get; set; }

    public partial int SessionTimeoutMs { get; set; }

    [Field("1+", Default = -1, Ignorable = true)]
    public partial int RebalanceTimeoutMs { get; set; }

    /// <summary>Empty on the first join.</summary>
    public partial string MemberId { get; set; }

    [Field("5+", Nullable = "5+")]
    public partial string? GroupInstanceId { get; set; }

    public partial string ProtocolType { get; set; }

    public partial List<Protocol> Protocols { get; set; }

    [Field("8+", Nullable = "8+", Ignorable = true)]
    public partial string? Reason { get; set; }

    public sealed partial class Protocol
    {
        public partial string Name { get; set; }

        public partial ReadOnlyMemory<byte> Metadata { get; set; }
    }
}

/// <summary>
/// JoinGroup (key 11), response, versions 0-9. The generation joined; the leader also receives all members.
/// </summary>
[KafkaMessage(ApiKey.JoinGroup, MessageKind.Response, "0-9", Flexible = "6+")]
public sealed partial class JoinGroupResponse
{
    [Field("2+")]
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Default = -1)]
    public partial int GenerationId { get; set; }

    [Field("7+", Nullable = "7+")]
    public partial string? ProtocolType { get; set; }

    [Field("0+", Nullable = "7+")]
    public partial string? ProtocolName { get; set; }

    public partial string Leader { get; set; }

    [Field("9+")]
    public partial bool SkipAssignment { get; set; }

    public partial string MemberId { get; set; }

    public partial List<Member> Members { get; set; }

    public sealed partial class Member
    {
        public partial string MemberId { get; set; }

        [Field("5+", Nullable = "5+")]
        public partial string? GroupInstanceId { get; set; }

        public partial ReadOnlyMemory<byte> Metadata { get; set; }
    }
}
