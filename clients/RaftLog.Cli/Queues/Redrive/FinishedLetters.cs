using System.Buffers.Text;
using System.IO.Compression;

namespace RaftLog.Cli.Queues.Redrive;

/// <summary>
/// The offsets of a dead-letter partition that need no redrive. They are stored as an offset commit: the offset is the
/// first unfinished letter, and the metadata lists the finished ranges above it.
/// </summary>
/// <remarks>
/// The metadata is a tag and the URL-safe base64 of deflated varints: the length of each gap and of the range after it.
/// </remarks>
internal sealed class FinishedLetters
{
    private const string Tag = "redrive1:";

    /// <summary>
    /// Sorted, and never adjacent. The first range starts at offset 0, and may be empty. A range that consists only of
    /// skipped offsets is not stored.
    /// </summary>
    private readonly List<(long First, long End, bool IsStored)> _ranges = [(0, 0, true)];

    internal long FirstUnfinished => _ranges[0].End;

    /// <summary>The offset after the last finished letter.</summary>
    internal long End => _ranges[^1].End;

    /// <summary>Ignores the metadata of other tools, such as after a reset of the group.</summary>
    /// <exception cref="FormatException">The metadata is corrupt.</exception>
    internal static FinishedLetters FromCommit(long offset, string? metadata)
    {
        var finished = new FinishedLetters();
        finished.Add(0, offset);
        if (metadata?.StartsWith(Tag, StringComparison.Ordinal) != true)
            return finished;
        using var bytes = new MemoryStream(Base64Url.DecodeFromChars(metadata.AsSpan(Tag.Length)));
        using var reader = new BinaryReader(new DeflateStream(bytes, CompressionMode.Decompress));
        try
        {
            for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
            {
                var first = offset + reader.Read7BitEncodedInt64();
                finished.Add(first, offset = first + reader.Read7BitEncodedInt64());
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new FormatException(e.Message, e);
        }

        return finished;
    }

    /// <summary>True if a commit may mark offsets at or above <paramref name="end"/> as finished.</summary>
    internal static bool ListsOffsetsFrom(long end, long offset, string metadata)
    {
        try
        {
            return FromCommit(offset, metadata).End > end;
        }
        catch (FormatException)
        {
            return true;
        }
    }

    internal (long Offset, string Metadata) ToCommit()
    {
        var stored = _ranges.FindAll(static range => range.IsStored);
        if (stored.Count == 1)
            return (FirstUnfinished, "");
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(new BufferedStream(new DeflateStream(bytes, CompressionLevel.Optimal))))
        {
            writer.Write7BitEncodedInt(stored.Count - 1);
            foreach (var (previous, range) in stored.Zip(stored.Skip(1)))
            {
                writer.Write7BitEncodedInt64(range.First - previous.End);
                writer.Write7BitEncodedInt64(range.End - range.First);
            }
        }

        return (FirstUnfinished, Tag + Base64Url.EncodeToString(bytes.ToArray()));
    }

    /// <summary>Returns the length that the metadata would have with more finished offsets.</summary>
    internal int MetadataLengthWith(IEnumerable<long> offsets)
    {
        var copy = new FinishedLetters();
        _ranges.ForEach(range => copy.Merge(range.First, range.End, range.IsStored));
        foreach (var offset in offsets)
            copy.Add(offset, offset + 1);
        return copy.ToCommit().Metadata.Length;
    }

    internal long UnfinishedBelow(long end) =>
        end - _ranges.Sum(range => Math.Min(range.End, end) - Math.Min(range.First, end));

    internal bool Contains(long offset) => offset < _ranges[IndexAtOrBelow(offset)].End;

    internal void Add(long first, long end) => Merge(first, end, isStored: true);

    /// <summary>
    /// Adds offsets that hold no letter of the group. They only extend and join the stored ranges, because a shared
    /// topic can have more of them than a commit holds, and the next run finds them again.
    /// </summary>
    internal void Skip(long first, long end) => Merge(first, end, isStored: false);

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
