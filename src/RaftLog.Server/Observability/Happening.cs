using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>An entry of the <see cref="RecentHistory"/>: a line of the log, or an election that this broker won.</summary>
internal sealed record Happening(HappeningKind Kind, LogLevel Level)
{
    /// <summary>Counts up from the broker's start.</summary>
    internal long Number { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    internal long TimeMs { get; init; }

    /// <summary>The line's event id.</summary>
    internal int EventId { get; init; }

    /// <summary>The line; empty for an election, which is put into words when somebody asks.</summary>
    internal string Text { get; init; } = "";

    /// <summary>True for what tells nothing new beside the others, and is listed only for who asks for its kind.</summary>
    internal bool IsAside { get; init; }

    /// <summary>The topic that the line names.</summary>
    internal string? Topic { get; init; }

    /// <summary>The consumer group that the line names.</summary>
    internal string? ConsumerGroup { get; init; }

    /// <summary>Where the election was, and for which term.</summary>
    internal (RaftGroupId Group, Term Term)? Election { get; init; }
}
