using System.Text.Unicode;
using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>Kafka's acknowledge types, with their numbers on the wire.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>The member found no record at the offset.</summary>
    Gap = 0,

    /// <summary>The record was processed.</summary>
    Accept = 1,

    /// <summary>The record should be delivered again.</summary>
    Release = 2,

    /// <summary>The record cannot be processed.</summary>
    Reject = 3,

    /// <summary>The member needs the lock for longer.</summary>
    Renew = 4,
}

/// <summary>A member's acknowledgement of consecutive offsets.</summary>
/// <param name="First">The first offset.</param>
/// <param name="End">The exclusive end.</param>
/// <param name="Type">The acknowledge type.</param>
/// <param name="DelayMs">The delay of a release; negative for the group's retry backoff.</param>
public readonly record struct Acknowledgement(Offset First, Offset End, AcknowledgeType Type, long DelayMs = -1)
{
    /// <summary>The limit on a reason in UTF-8. Every record in flight may store one.</summary>
    public const int ReasonBytesMax = 512;

    /// <summary>True for a release of records that the member has not tried.</summary>
    public bool IsUntried { get; init; }

    /// <summary>The member's explanation of a release or rejection, or null. A longer text is truncated.</summary>
    public string? Reason
    {
        get;
        init => field = string.IsNullOrEmpty(value) ? null : Truncate(value);
    }

    private static string Truncate(string reason)
    {
        Utf8.FromUtf16(reason, stackalloc byte[ReasonBytesMax], out var charsRead, out _);
        return reason[..charsRead];
    }
}

/// <summary>The ways in which a share session ends.</summary>
public enum SessionEnd
{
    /// <summary>The member closed the session.</summary>
    Closed,

    /// <summary>The member's connection ended, as it does in a crash.</summary>
    Disconnected,

    /// <summary>The broker ended the connection for its own reasons, such as a shutdown.</summary>
    Interrupted,
}
