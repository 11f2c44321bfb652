using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// The position of a broker's background scrub, stored so that a restart does not repeat the pass. The file is a hint:
/// it is never fsynced, and without it the scrub starts a new pass.
/// </summary>
/// <param name="Group">The log at which the pass continues.</param>
/// <param name="Position">See <see cref="LogScrub.Position"/>; 0 between two passes.</param>
/// <param name="Bytes">The cost of the current pass so far, or of the last pass between two passes.</param>
/// <param name="CompletedAtMs">The end of the last complete pass, in ms since the Unix epoch; 0 if none.</param>
public readonly record struct ScrubProgress(RaftGroupId Group, LogIndex Position, long Bytes, long CompletedAtMs)
{
    private const string Path = "scrub.state";
    private const int Length = 48;

    /// <summary>True if a pass has begun and is not complete.</summary>
    public bool IsInPass => Position > LogIndex.Zero;

    /// <summary>Reads the file. Returns the default value if it is missing, unreadable or corrupt. Blocks.</summary>
    public static ScrubProgress Load(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ReadOnlySpan<byte> bytes;
        try
        {
            bytes = WholeFile.TryRead(disk, Path);
        }
        catch (DiskException)
        {
            return default;
        }

        if (bytes.Length != Length || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32C.Compute(bytes[4..]))
            return default;
        return new ScrubProgress(
            new RaftGroupId(
                new Guid(bytes[4..20], bigEndian: true),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[20..])
            ),
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[24..])),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[40..])
        );
    }

    /// <summary>Writes the file, best effort. Blocks.</summary>
    public void Save(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        Span<byte> bytes = stackalloc byte[Length];
        Group.TopicId.TryWriteBytes(bytes[4..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[20..], Group.Partition);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], Position.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[32..], Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[40..], CompletedAtMs);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes[4..]));
        try
        {
            WholeFile.Replace(disk, Path, bytes, sync: false);
        }
        catch (DiskException)
        {
            // Ignored: the same disk fault also fails log writes, which report it.
        }
    }
}
