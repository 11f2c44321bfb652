namespace RaftLog.Protocol.Messages;

/// <summary>The request header: v2 for flexible API versions, otherwise v1.</summary>
[WireRecord("1-2", Flexible = "2+")]
public sealed partial class RequestHeader
{
    public partial ApiKey RequestApiKey { get; set; }

    public partial short RequestApiVersion { get; set; }

    public partial int CorrelationId { get; set; }

    /// <summary>Keeps its 16-bit length even in v2, so that any broker can read the header of any ApiVersions
    /// request.</summary>
    [Field("1+", Nullable = "1+", NeverFlexible = true)]
    public partial string? ClientId { get; set; }
}

/// <summary>The response header: v1 for flexible API versions, otherwise v0. ApiVersions always uses v0.</summary>
[WireRecord("0-1", Flexible = "1+")]
public sealed partial class ResponseHeader
{
    public partial int CorrelationId { get; set; }
}
