namespace RaftLog.Protocol.Messages;

/// <summary>DescribeUserScramCredentials (key 50), request, version 0. Lists users' SCRAM credentials.</summary>
[KafkaMessage(ApiKey.DescribeUserScramCredentials, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class DescribeUserScramCredentialsRequest
{
    [Field("0+", Nullable = "0+")]
    public partial List<UserName>? Users { get; set; }

    public sealed partial class UserName
    {
        public partial string Name { get; set; }
    }
}

/// <summary>DescribeUserScramCredentials (key 50), response, version 0. Mechanisms and iteration counts, never the
/// secrets.</summary>
[KafkaMessage(ApiKey.DescribeUserScramCredentials, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class DescribeUserScramCredentialsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    public partial List<DescribeUserScramCredentialsResult> Results { get; set; }

    public sealed partial class DescribeUserScramCredentialsResult
    {
        public partial string User { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial List<CredentialInfo> CredentialInfos { get; set; }
    }

    public sealed partial class CredentialInfo
    {
        public partial sbyte Mechanism { get; set; }

        public partial int Iterations { get; set; }
    }
}
