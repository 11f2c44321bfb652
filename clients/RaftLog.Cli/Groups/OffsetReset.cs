namespace RaftLog.Cli.Groups;

/// <summary>The planned reset of a group in one partition, and its effect.</summary>
/// <param name="Name">The partition.</param>
/// <param name="From">The current position, or null if there is none.</param>
/// <param name="To">The offset to commit.</param>
internal sealed record OffsetReset(TopicPartition Name, GroupPosition? From, long To)
{
    /// <summary>The partition's end offset. Needed only for a share group.</summary>
    internal long End { get; init; }

    internal long Skipped => Math.Clamp(To - Start, 0, From?.Unfinished ?? long.MaxValue);

    internal long Repeated => Math.Max(0, Start - To) + Math.Clamp(End - To, 0, FinishedAbove);

    /// <summary>True if the counts are upper bounds, because finished records may lie on either side.</summary>
    internal bool IsUpperBound => FinishedAbove > 0 && To > Start && To < End;

    private long Start => From?.Offset ?? To;

    private long FinishedAbove => Math.Max(0, End - Start - From?.Unfinished ?? 0);

    internal Row ToRow() =>
        new()
        {
            { "topic", Name.Topic },
            { "partition", Name.Partition },
            { "from", From?.Offset },
            { "to", To },
            { "skipped", Skipped },
            { "repeated", Repeated },
        };
}
