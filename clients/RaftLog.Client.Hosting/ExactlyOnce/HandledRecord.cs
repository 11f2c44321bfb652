using RaftLog.Client.Consuming;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>A record with what is to be written for it.</summary>
/// <param name="Partition">Its partition, for as long as this instance has it without a break.</param>
/// <param name="Source">The record. It becomes a dead letter if its output is refused.</param>
/// <param name="Output">The handler's, or its dead letter.</param>
/// <param name="IsDeadLetter">True for the latter.</param>
internal sealed record HandledRecord(OwnedPartition Partition, ConsumedRecord<byte[], byte[]> Source, IReadOnlyList<OutputRecord> Output, bool IsDeadLetter)
{
    private const int OverheadBytes = 200;

    /// <summary>About the memory that it takes.</summary>
    internal long Bytes { get; } = BytesOf(Source.Key, Source.Value, Source.Headers) + Output.Sum(static o => BytesOf(o.Key, o.Value, o.Options.Headers));

    private static long BytesOf(byte[]? key, byte[]? value, IReadOnlyList<RecordHeader>? headers) =>
        OverheadBytes + (key?.LongLength ?? 0) + (value?.Length ?? 0) + (headers?.Sum(static h => h.Value?.Length ?? 0) ?? 0);
}
