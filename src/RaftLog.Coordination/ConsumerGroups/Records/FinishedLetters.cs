using System.Buffers;
using System.Buffers.Text;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Records.Compression;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>The last record that a redrive has sent to a partition.</summary>
/// <param name="Checksum">Tells the record from another at its offset.</param>
public readonly record struct RedrivenRecord(string Topic, int Partition, long Offset, uint Checksum)
{
    /// <summary>
    /// True if the offset is beyond its partition's end, or has another record. Retention and compaction cause neither.
    /// </summary>
    /// <param name="end">The partition's end offset.</param>
    /// <param name="checksum">That of the record at the offset; null if there is none.</param>
    public bool IsLost(long end, uint? checksum) => Offset >= end || (checksum ?? Checksum) != Checksum;
}

/// <summary>
/// The offsets of a dead-letter partition that need no redrive. They are stored as an offset commit: the offset is the
/// first unfinished letter, and the metadata lists the finished ranges above it.
/// </summary>
/// <remarks>
/// The metadata is a tag and the URL-safe base64 of deflated varints: the length of each gap and of the range after it.
/// A list of <see cref="RedrivenRecord"/> may follow, which earlier releases ignore.
/// </remarks>
public sealed class FinishedLetters
{
    private const string Tag = "redrive1:";

    /// <summary>
    /// Sorted, and never adjacent. The first range starts at offset 0, and may be empty. A range that consists only of
    /// skipped offsets is not stored.
    /// </summary>
    private readonly List<(long First, long End, bool IsStored)> _ranges = [(0, 0, true)];

    private readonly List<RedrivenRecord> _sent = [];

    /// <summary>The last record sent to each partition, oldest first.</summary>
    public IReadOnlyList<RedrivenRecord> Sent => _sent;

    /// <summary>The offset below which all letters are finished.</summary>
    public long FirstUnfinished => _ranges[0].End;

    /// <summary>The offset after the last finished letter.</summary>
    public long End => _ranges[^1].End;

    /// <summary>Ignores the metadata of other tools, such as after a reset of the group.</summary>
    /// <exception cref="FormatException">The metadata is corrupt.</exception>
    public static FinishedLetters FromCommit(long offset, string? metadata)
    {
        var finished = new FinishedLetters();
        finished.Add(0, offset);
        if (metadata?.StartsWith(Tag, StringComparison.Ordinal) != true)
            return finished;
        var reader = new KafkaReader(
            RawDeflate.Decompress(Base64Url.DecodeFromChars(metadata.AsSpan(Tag.Length)))
                ?? throw new FormatException("The data cannot be decompressed.")
        );
        try
        {
            for (var count = reader.ReadUnsignedVarint(); count > 0; count--)
            {
                var first = offset + ReadLength(ref reader);
                offset = first + ReadLength(ref reader);
                if (first < finished.End || offset < first)
                    throw new FormatException("The ranges are not in order.");
                finished.Add(first, offset);
            }

            while (reader.Remaining > 0)
                finished.AddSent(
                    new(
                        reader.ReadString(flexible: true),
                        reader.ReadVarint(),
                        reader.ReadVarlong(),
                        reader.ReadUInt32()
                    )
                );
        }
        catch (MalformedMessageException e)
        {
            throw new FormatException(e.Message, e);
        }

        return finished;
    }

    /// <summary>True if a commit's metadata may mark offsets at or above <paramref name="end"/> as finished.</summary>
    public static bool ListsOffsetsFrom(long end, long offset, string metadata)
    {
        try
        {
            return metadata.StartsWith(Tag, StringComparison.Ordinal) && FromCommit(offset, metadata).End > end;
        }
        catch (FormatException)
        {
            return true;
        }
    }

    /// <summary>
    /// Returns the metadata for an offset that has moved back. It keeps only a redrive's sent records, so that the next
    /// run still notices their loss.
    /// </summary>
    public static string RewindMetadata(string metadata)
    {
        try
        {
            var rewound = new FinishedLetters();
            rewound._sent.AddRange(FromCommit(0, metadata).Sent);
            return rewound.ToCommit().Metadata;
        }
        catch (FormatException)
        {
            return "";
        }
    }

    /// <summary>
    /// Returns the offset commit that stores this state. If the metadata cannot hold all sent records, it omits the
    /// oldest, because a restore or a promotion loses the newest first.
    /// </summary>
    public (long Offset, string Metadata) ToCommit(int lengthMax = BrokerConfigs.OffsetMetadataMaxBytesDefault)
    {
        for (var count = _sent.Count; ; count = count * 7 / 8)
        {
            var metadata = Encode(_sent[^count..]);
            if (metadata.Length <= lengthMax || count == 0)
                return (FirstUnfinished, metadata);
        }
    }

    /// <summary>Returns the metadata's length with more finished offsets, and without <see cref="Sent"/>.</summary>
    public int MetadataLengthWith(IEnumerable<long> offsets)
    {
        var copy = new FinishedLetters();
        _ranges.ForEach(range => copy.Merge(range.First, range.End, range.IsStored));
        foreach (var offset in offsets)
            copy.Add(offset, offset + 1);
        return copy.ToCommit().Metadata.Length;
    }

    /// <summary>Counts the unfinished offsets below an offset.</summary>
    public long UnfinishedBelow(long end) =>
        end - _ranges.Sum(range => Math.Min(range.End, end) - Math.Min(range.First, end));

    /// <summary>True if the offset is finished.</summary>
    public bool Contains(long offset) => offset < _ranges[IndexAtOrBelow(offset)].End;

    /// <summary>Replaces the last record that was sent to the record's partition.</summary>
    public void AddSent(RedrivenRecord record)
    {
        _sent.RemoveAll(each => (each.Topic, each.Partition) == (record.Topic, record.Partition));
        _sent.Add(record);
    }

    /// <summary>Marks a range as finished. The end is exclusive.</summary>
    public void Add(long first, long end) => Merge(first, end, isStored: true);

    /// <summary>
    /// Adds offsets that hold no letter of the group. They only extend and join the stored ranges, because a shared
    /// topic can have more of them than a commit holds, and the next run finds them again.
    /// </summary>
    public void Skip(long first, long end) => Merge(first, end, isStored: false);

    /// <summary>A length is an unsigned varlong, so this cancels the reader's zig-zag step.</summary>
    private static long ReadLength(ref KafkaReader reader)
    {
        var signed = reader.ReadVarlong();
        return (signed << 1) ^ (signed >> 63);
    }

    private static void WriteLength(ref KafkaWriter writer, long length) =>
        writer.WriteVarlong((length >>> 1) ^ -(length & 1));

    private string Encode(List<RedrivenRecord> records)
    {
        var stored = _ranges.FindAll(static range => range.IsStored);
        if (stored.Count == 1 && records.Count == 0)
            return "";
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.WriteUnsignedVarint((uint)stored.Count - 1);
        foreach (var (previous, range) in stored.Zip(stored.Skip(1)))
        {
            WriteLength(ref writer, range.First - previous.End);
            WriteLength(ref writer, range.End - range.First);
        }

        foreach (var sent in records)
        {
            writer.WriteString(sent.Topic, flexible: true);
            writer.WriteVarint(sent.Partition);
            writer.WriteVarlong(sent.Offset);
            writer.WriteUInt32(sent.Checksum);
        }

        writer.Complete();
        return Tag + Base64Url.EncodeToString(RawDeflate.Compress(bytes.WrittenSpan));
    }

    private void Merge(long first, long end, bool isStored)
    {
        if (first >= end)
            return;
        var (low, high) = (IndexAtOrBelow(first), IndexAtOrBelow(end));
        end = Math.Max(end, _ranges[high].End);
        if (_ranges[low].End >= first)
            first = _ranges[low].First;
        else
            low++;
        isStored |= _ranges.FindIndex(low, high + 1 - low, static range => range.IsStored) >= 0;
        _ranges.RemoveRange(low, high + 1 - low);
        _ranges.Insert(low, (first, end, isStored));
    }

    private int IndexAtOrBelow(long offset) => ~_ranges.BinarySearch((offset, long.MaxValue, true)) - 1;
}
