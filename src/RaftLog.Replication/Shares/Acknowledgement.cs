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
public readonly record struct Acknowledgement(Offset First, Offset End, AcknowledgeType Type, long DelayMs = -1);
