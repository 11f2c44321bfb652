using Microsoft.Extensions.Logging;
using RaftLog.Admin.Models;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>An event in the <see cref="RecentHistory"/>: a log line, or an election that this broker won.</summary>
internal sealed record BrokerEvent(BrokerEventKind Kind, LogLevel Level)
{
    /// <summary>The sequence number since broker startup.</summary>
    internal long Number { get; init; }

    /// <summary>The time in Unix milliseconds.</summary>
    internal long TimeMs { get; init; }

    internal int EventId { get; init; }

    /// <summary>The log line. Empty for an election, whose message is formatted on request.</summary>
    internal string Text { get; init; } = "";

    /// <summary>
    /// True for a routine or redundant event, which is listed only if its kind is requested explicitly.
    /// </summary>
    internal bool IsRoutine { get; init; }

    /// <summary>The topic that the line names.</summary>
    internal string? Topic { get; init; }

    /// <summary>The consumer group that the line names.</summary>
    internal string? ConsumerGroup { get; init; }

    /// <summary>The election's Raft group and term.</summary>
    internal (RaftGroupId Group, Term Term)? Election { get; init; }
}
