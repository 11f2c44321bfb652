using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The corrupt ranges to discard permanently.</summary>
/// <param name="Ranges">
/// Lost ranges, with exactly the offsets that the leader lists. If one does not match, none is discarded.
/// </param>
/// <param name="DryRun">True to only check that the ranges are listed and lost.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record CorruptRangeDiscard(IReadOnlyList<OffsetRange> Ranges, bool DryRun = false);

/// <summary>A range of offsets. Other fields are ignored, so a listed range can be sent back unchanged.</summary>
/// <param name="FirstOffset">The first offset.</param>
/// <param name="EndOffset">The offset after the last offset.</param>
internal sealed record OffsetRange(Int64Text FirstOffset, Int64Text EndOffset)
{
    internal static OffsetRange Of(CorruptRangeDetail range) => new(range.FirstOffset, range.EndOffset);

    /// <summary>The range for messages, with an inclusive end as in the broker log.</summary>
    public override string ToString() =>
        (EndOffset.Value - FirstOffset.Value) switch
        {
            0 => $"the entries without records at offset {FirstOffset.Value}",
            1 => $"offset {FirstOffset.Value}",
            _ => $"offsets {FirstOffset.Value} to {EndOffset.Value - 1}",
        };
}

/// <summary>The ranges that were discarded, or would be.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Ranges">The ranges as they were listed before.</param>
internal sealed record DiscardReceipt(bool IsApplied, IReadOnlyList<CorruptRangeDetail> Ranges);
