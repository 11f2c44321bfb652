using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Replication.Shares;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// The log space that commands take, such as acknowledgements and catalogs, which size-based retention does not count.
/// It is replicated state, so it also covers the entries that are only in the object store. Used only on the pump.
/// </summary>
/// <remarks>
/// Commands are summed in a bounded number of buckets. A bucket counts as lying wholly at its last command, so an error
/// makes retention keep more records, never fewer. Each bucket is stored as <c>i64 index, i64 offset, i64 bytes</c>.
/// </remarks>
internal sealed class CommandSizes : IStateSection
{
    private const byte Tag = 6;
    private const int BucketsMax = 64;
    private const int BucketBytesMin = 4096;
    private const int StoredBucketBytes = 3 * sizeof(long);

    private static readonly SectionRules OwnRules = new()
    {
        CommandType = null,
        Tags = [Tag],
        CompactionRemovesCommands = false,
        IsBackedUp = true,
    };

    private readonly List<(LogIndex Index, Offset Offset, long Bytes)> _buckets = [];
    private long _total;

    public SectionRules Rules => OwnRules;

    public bool IsUsed => _buckets.Count > 0;

    public long SnapshotBytes => _buckets.Count * StoredBucketBytes;

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind != EntryKind.Command)
            return;

        if (payload is [TrimCommand.Type, ..])
            Trim(TrimCommand.Read(payload));
        else
            Add(entry.Index, entry.BaseOffset, PartitionLog.EntryHeaderBytes + payload.Length);
    }

    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => null;

    /// <summary>Returns at least the size of the commands at and after an index.</summary>
    internal long BytesFrom(LogIndex index) =>
        _buckets.Where(bucket => bucket.Index >= index).Sum(static bucket => bucket.Bytes);

    internal void Add(LogIndex index, Offset offset, long bytes)
    {
        _total += bytes;
        if (_buckets is [.., var last] && last.Bytes < Math.Max(BucketBytesMin, _total / BucketsMax))
            _buckets[^1] = (index, offset, last.Bytes + bytes);
        else
            _buckets.Add((index, offset, bytes));
        if (_buckets.Count <= BucketsMax)
            return;

        var smallest = Enumerable.Range(1, BucketsMax).MinBy(i => _buckets[i - 1].Bytes + _buckets[i].Bytes);
        _buckets[smallest] = _buckets[smallest] with
        {
            Bytes = _buckets[smallest - 1].Bytes + _buckets[smallest].Bytes,
        };
        _buckets.RemoveAt(smallest - 1);
    }

    /// <summary>Forgets the commands that precede the log start offset.</summary>
    private void Trim(Offset logStart)
    {
        _buckets.RemoveAll(bucket => bucket.Offset < logStart);
        _total = BytesFrom(LogIndex.Zero);
    }

    public void Clear() => Trim(RangeMap.Unbounded);

    public void WriteSnapshot(IBufferWriter<byte> output)
    {
        output.BeginPart(Tag, SnapshotBytes);
        foreach (var (index, offset, bytes) in _buckets)
        {
            var span = output.GetSpan(StoredBucketBytes);
            BinaryPrimitives.WriteInt64LittleEndian(span, index.Value);
            BinaryPrimitives.WriteInt64LittleEndian(span[8..], offset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(span[16..], bytes);
            output.Advance(StoredBucketBytes);
        }
    }

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part)
    {
        if (part.Length % StoredBucketBytes != 0 || part.Length > BucketsMax * StoredBucketBytes)
            throw new InvalidDataException($"The snapshot's command sizes have {part.Length} bytes.");
        for (; !part.IsEmpty; part = part[StoredBucketBytes..])
        {
            var bytes = BinaryPrimitives.ReadInt64LittleEndian(part[16..]);
            if (bytes is < 0 or > long.MaxValue / (2 * BucketsMax))
                throw new InvalidDataException($"The snapshot has a command size of {bytes} bytes.");
            _buckets.Add(
                (
                    new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(part)),
                    new Offset(BinaryPrimitives.ReadInt64LittleEndian(part[8..])),
                    bytes
                )
            );
            _total += bytes;
        }
    }
}
