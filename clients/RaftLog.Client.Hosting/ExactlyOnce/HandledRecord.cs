using RaftLog.Client.Consuming;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>A processed record and its output.</summary>
/// <param name="Partition">The record's partition. Valid for one uninterrupted assignment to this instance.</param>
/// <param name="Source">The input record. It is dead-lettered if its output is rejected.</param>
/// <param name="Output">The handler's output, or the record's dead letter.</param>
/// <param name="IsDeadLetter">True if the output is a dead letter, or a copy for a retry topic.</param>
internal sealed record HandledRecord(
    OwnedPartition Partition,
    ConsumedRecord<byte[], byte[]> Source,
    IReadOnlyList<OutputRecord> Output,
    bool IsDeadLetter
)
{
    private const int OverheadBytes = 200;

    /// <summary>The approximate memory footprint.</summary>
    internal long Bytes { get; } =
        BytesOf(Source.Key, Source.Value, Source.Headers)
        + Output.Sum(static o => BytesOf(o.Key, o.Value, o.Options.Headers));

    private static long BytesOf(byte[]? key, byte[]? value, IReadOnlyList<RecordHeader>? headers) =>
        OverheadBytes
        + (key?.LongLength ?? 0)
        + (value?.Length ?? 0)
        + (headers?.Sum(static h => h.Value?.Length ?? 0) ?? 0);
}
