using RaftLog.Admin.Models;

namespace RaftLog.Admin.Planning;

/// <summary>A partition's log start offset and high watermark.</summary>
internal readonly record struct LogRange(long Start, long End)
{
    /// <summary>At least <see cref="Start"/>, although a trim may fall between the reads of the two offsets.</summary>
    internal long End { get; } = Math.Max(Start, End);

    internal long Clamp(Int128 offset) => (long)Int128.Clamp(offset, Start, End);

    /// <summary>Plans the deletion of the records before an offset.</summary>
    internal TrimmedPartition TrimBefore(int partition, long offset)
    {
        var newStart = Clamp(offset);
        return new(partition, Start, newStart, newStart - Start, End - newStart);
    }
}
