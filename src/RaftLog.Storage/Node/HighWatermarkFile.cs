using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>A high watermark, and the term in which the replica knew it.</summary>
public readonly record struct StoredHighWatermark(Term Term, Offset Offset);

/// <summary>The file with the recent high watermarks of a broker's partitions. Methods block.</summary>
/// <remarks>
/// Little-endian: <c>u32 CRC-32C of the rest</c>, then <c>topic id, i32 partition, i32 term, i64 offset</c> per row.
/// </remarks>
public static class HighWatermarkFile
{
    private const string Path = "high-watermarks.state";
    private const int RowBytes = 32;
    private const int BytesMax = 64 << 20;

    /// <summary>Returns no rows if the file is missing, unreadable or corrupt.</summary>
    public static Dictionary<RaftGroupId, StoredHighWatermark> Load(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        Dictionary<RaftGroupId, StoredHighWatermark> rows = [];
        if (!HintFile.TryRead(disk, Path, BytesMax, out var bytes))
            return rows;
        for (var row = bytes[sizeof(uint)..]; row.Length >= RowBytes; row = row[RowBytes..])
        {
            var group = new RaftGroupId(
                new Guid(row[..16], bigEndian: true),
                BinaryPrimitives.ReadInt32LittleEndian(row[16..])
            );
            rows[group] = new(
                new Term(BinaryPrimitives.ReadInt32LittleEndian(row[20..])),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(row[24..]))
            );
        }

        return rows;
    }

    /// <summary>Replaces the file durably.</summary>
    /// <returns>False after a disk error. The same fault also fails log writes, which report it.</returns>
    public static bool TrySave(IDisk disk, IReadOnlyDictionary<RaftGroupId, StoredHighWatermark> rows)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(rows);
        var bytes = new byte[sizeof(uint) + (rows.Count * RowBytes)];
        var row = bytes.AsSpan(sizeof(uint));
        foreach (var (group, (term, offset)) in rows)
        {
            group.TopicId.TryWriteBytes(row, bigEndian: true, out _);
            BinaryPrimitives.WriteInt32LittleEndian(row[16..], group.Partition);
            BinaryPrimitives.WriteInt32LittleEndian(row[20..], term.Value);
            BinaryPrimitives.WriteInt64LittleEndian(row[24..], offset.Value);
            row = row[RowBytes..];
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        try
        {
            AtomicFile.Write(disk, Path, bytes);
            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }
}
