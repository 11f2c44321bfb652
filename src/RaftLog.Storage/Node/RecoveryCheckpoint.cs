using System.Buffers.Binary;
using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// <c>recovery.checkpoint</c>: the durable end of each replica's log, rewritten periodically. It shortens recovery and
/// proves that entries had been synced. It is only a hint: without it, recovery is slower and detects less corruption.
/// </summary>
/// <remarks>
/// <code>
/// header                                     entry
///  0  4 magic "RLCP"                          0 16 topic id
///  4  2 version = 1                          16  4 partition
///  6  2 flags: 1 written at a clean stop     20  4 term at the synced index
///  8  4 number of entries                    24  8 synced index (inclusive)
/// 12  4 zero                                 32  8 first index of the segment
///                                            40  8 position in the segment's file
/// trailer                                    48  8 end offset (exclusive)
///  0  4 CRC-32C of all before it             56  4 chained CRC at the position
///                                            60  4 zero
/// </code>
/// All numbers are little-endian, uuids in big-endian byte order. Thread-safe.
/// </remarks>
public sealed class RecoveryCheckpoint
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "recovery.checkpoint";

    private const uint Magic = 0x50434C52; // "RLCP"
    private const ushort Version = 1;
    private const ushort CleanFlag = 1;
    private const int HeaderBytes = 16;
    private const int EntryBytes = 64;
    private const int TrailerBytes = 4;

    private readonly IoLock _gate = new();
    private readonly IDisk _disk;
    private readonly ConcurrentDictionary<RaftGroupId, LogCheckpoint> _atStartup = [];
    private Dictionary<RaftGroupId, LogCheckpoint> _onDisk = [];
    private long _writes;

    /// <summary>True if the file is corrupt, or its content is unknown because a write or delete failed.</summary>
    private bool _isUncertain;

    private RecoveryCheckpoint(IDisk disk) => _disk = disk;

    /// <summary>The number of times that this process has written the file. Keeps increasing while logs grow.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    /// <summary>True if the file was written at a clean shutdown, so no log extends beyond its checkpoint.</summary>
    public bool WasClean { get; private set; }

    /// <summary>
    /// The reason that an existing file was unusable, for logging; null if the file was valid or missing.
    /// </summary>
    public string? Problem { get; private set; }

    /// <summary>Reads the file. A missing or corrupt file counts as empty.</summary>
    /// <exception cref="DiskException">A read error. The file may be the only evidence of a lost tail.</exception>
    public static RecoveryCheckpoint Load(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var checkpoint = new RecoveryCheckpoint(disk);
        if (AtomicFile.TryRead(disk, Path, int.MaxValue) is { } content)
            checkpoint.Problem = checkpoint.Decode(content);
        checkpoint._isUncertain = checkpoint.Problem is not null;
        foreach (var (group, entry) in checkpoint._onDisk)
            checkpoint._atStartup[group] = entry;
        return checkpoint;
    }

    /// <summary>Gets a replica's checkpoint. A missing entry implies nothing about the log.</summary>
    public bool TryGet(RaftGroupId group, out LogCheckpoint entry)
    {
        using (_gate.EnterScope())
            return _onDisk.TryGetValue(group, out entry);
    }

    /// <summary>
    /// Returns a replica's entry as it was loaded, unless its log has dropped some of those entries since. Unlike
    /// <see cref="TryGet"/>, it is not affected by other replicas, and never waits for the disk.
    /// </summary>
    public LogCheckpoint? AtStartup(RaftGroupId group) => _atStartup.TryGetValue(group, out var entry) ? entry : null;

    /// <summary>
    /// Replaces the file; durable on return. <paramref name="entries"/> is enumerated here, under the lock that
    /// <see cref="Forget"/> takes too, so it should yield what each log reports at that moment.
    /// </summary>
    /// <param name="entries">At most one per replica.</param>
    /// <param name="clean">True for the final checkpoint of a clean shutdown.</param>
    /// <exception cref="DiskException">The write failed. The old file may remain, or no file.</exception>
    public void Write(IEnumerable<(RaftGroupId Group, LogCheckpoint Entry)> entries, bool clean)
    {
        using (_gate.EnterScope())
        {
            var all = entries.ToDictionary(item => item.Group, item => item.Entry);
            _isUncertain = true;
            AtomicFile.Write(_disk, Path, Encode(all, clean));
            (_onDisk, WasClean, _isUncertain) = (all, clean, false);
            Interlocked.Increment(ref _writes);
        }
    }

    /// <summary>
    /// Must be called before a log drops entries that may have been synced. Otherwise, recovery after a crash would
    /// report them as lost. The log first stops reporting the entries to <see cref="Write"/>, then calls this method,
    /// then truncates.
    /// </summary>
    /// <remarks>
    /// Deletes the whole file, so that one directory fsync serves all groups that truncate after a leader change.
    /// </remarks>
    /// <param name="newSyncedIndex">The last index that the log will keep (inclusive).</param>
    /// <exception cref="DiskException">The file could not be deleted durably: do not truncate.</exception>
    public void Forget(RaftGroupId group, LogIndex newSyncedIndex)
    {
        using (_gate.EnterScope())
        {
            var isClaimed = _onDisk.TryGetValue(group, out var entry) && entry.SyncedIndex > newSyncedIndex;
            if (isClaimed || _isUncertain)
                Delete();
            if (AtStartup(group)?.SyncedIndex > newSyncedIndex)
                _atStartup.TryRemove(group, out _);
        }
    }

    /// <summary>
    /// Clears the clean-shutdown flag before logs are written. The entries are kept, so that if this startup is
    /// interrupted, the next startup can still detect a lost log tail.
    /// </summary>
    public void BeginRun()
    {
        using (_gate.EnterScope())
        {
            if (_isUncertain)
                Delete();
            if (!WasClean)
                return;
            try
            {
                _isUncertain = true;
                AtomicFile.Write(_disk, Path, Encode(_onDisk, clean: false));
                (WasClean, _isUncertain) = (false, false);
            }
            catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
            {
                Delete();
            }
        }
    }

    /// <summary>Durably deletes the file and clears the cached entries.</summary>
    public void Invalidate()
    {
        using (_gate.EnterScope())
            Delete();
    }

    private static byte[] Encode(Dictionary<RaftGroupId, LogCheckpoint> entries, bool clean)
    {
        var content = new byte[HeaderBytes + (entries.Count * EntryBytes) + TrailerBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(content, Magic);
        BinaryPrimitives.WriteUInt16LittleEndian(content.AsSpan(4), Version);
        BinaryPrimitives.WriteUInt16LittleEndian(content.AsSpan(6), clean ? CleanFlag : (ushort)0);
        BinaryPrimitives.WriteInt32LittleEndian(content.AsSpan(8), entries.Count);
        var at = HeaderBytes;
        foreach (var (group, entry) in entries)
        {
            WriteEntry(content.AsSpan(at, EntryBytes), group, entry);
            at += EntryBytes;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(content.AsSpan(at), Crc32C.Compute(content.AsSpan(0, at)));
        return content;
    }

    private static void WriteEntry(Span<byte> target, RaftGroupId group, in LogCheckpoint entry)
    {
        group.TopicId.TryWriteBytes(target, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32LittleEndian(target[16..], group.Partition);
        BinaryPrimitives.WriteInt32LittleEndian(target[20..], entry.Term.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[24..], entry.SyncedIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[32..], entry.SegmentFirstIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[40..], entry.Position);
        BinaryPrimitives.WriteInt64LittleEndian(target[48..], entry.EndOffset.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(target[56..], entry.Chain);
    }

    private static (RaftGroupId Group, LogCheckpoint Entry) ReadEntry(ReadOnlySpan<byte> source) =>
        (
            new RaftGroupId(
                new Guid(source[..16], bigEndian: true),
                BinaryPrimitives.ReadInt32LittleEndian(source[16..])
            ),
            new LogCheckpoint(
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(source[24..])),
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(source[32..])),
                BinaryPrimitives.ReadInt64LittleEndian(source[40..]),
                BinaryPrimitives.ReadUInt32LittleEndian(source[56..]),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(source[48..])),
                new Term(BinaryPrimitives.ReadInt32LittleEndian(source[20..]))
            )
        );

    /// <summary>Loads the content. Returns the error, or null on success.</summary>
    private string? Decode(ReadOnlySpan<byte> content)
    {
        if (content.Length < HeaderBytes + TrailerBytes)
            return "it is shorter than its header";
        var body = content[..^TrailerBytes];
        var crc = BinaryPrimitives.ReadUInt32LittleEndian(content[body.Length..]);
        if (crc != Crc32C.Compute(body))
            return "its checksum does not match";
        if (BinaryPrimitives.ReadUInt32LittleEndian(body) != Magic)
            return "it is not a checkpoint";
        var version = BinaryPrimitives.ReadUInt16LittleEndian(body[4..]);
        if (version != Version)
            return $"it has version {version}, which this version of RaftLog does not read";
        var count = BinaryPrimitives.ReadInt32LittleEndian(body[8..]);
        if (count < 0 || body.Length - HeaderBytes != (long)count * EntryBytes)
            return "its length does not match the number of entries";
        var entries = new Dictionary<RaftGroupId, LogCheckpoint>(count);
        for (var at = HeaderBytes; at < body.Length; at += EntryBytes)
        {
            var (group, entry) = ReadEntry(body.Slice(at, EntryBytes));
            if (!entries.TryAdd(group, entry))
                return $"it lists replica {group} twice";
        }

        WasClean = (BinaryPrimitives.ReadUInt16LittleEndian(body[6..]) & CleanFlag) != 0;
        _onDisk = entries;
        return null;
    }

    private void Delete()
    {
        _isUncertain = true;
        AtomicFile.Delete(_disk, Path);
        (_onDisk, WasClean, _isUncertain) = ([], false, false);
    }
}
