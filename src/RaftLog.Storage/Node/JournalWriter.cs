using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>Appends to one generation of the journal file, and tracks the synced position. Not thread-safe.</summary>
internal sealed class JournalWriter : IDisposable
{
    private readonly IDiskFile _file;
    private readonly uint _headerCrc;
    private readonly int _extensionRecords;
    private byte[] _buffer = [];
    private uint _lastCrc;

    private JournalWriter(IDiskFile file, uint headerCrc, long generation, int extensionRecords)
    {
        (_file, _headerCrc, _lastCrc, Generation) = (file, headerCrc, headerCrc, generation);
        _extensionRecords = Math.Max(1, extensionRecords);
    }

    public long Generation { get; }

    /// <summary>The number of durable records. The next record goes into the following slot.</summary>
    public uint Slots { get; private set; }

    /// <summary>
    /// Reopens a recovered journal. First truncates any torn tail, whose stale records could otherwise be misread as
    /// evidence about new records.
    /// </summary>
    public static JournalWriter Continue(IDisk disk, string path, JournalContent content, int extensionRecords)
    {
        var file = disk.Open(path, DiskOpenMode.ReadWrite);
        try
        {
            // After kill -9, the last records may exist only in the page cache. The broker is about to rely on them, so
            // they are synced below.
            var length = ((long)content.Slots + 1) * JournalFormat.SlotBytes;
            if (content.HasTornTail)
                file.SetLength(length);
            var writer = new JournalWriter(file, content.HeaderCrc, content.Generation, extensionRecords)
            {
                Slots = content.Slots,
                _lastCrc = content.LastCrc,
            };
            var hasSyncFailed = FailedSync.IsMarked(disk, path);
            if (hasSyncFailed && !FailedSync.TryWriteAgain(file, length, syncedBytes: 0, out var position))
                throw new DiskException(DiskFailure.Io, path, $"read error at byte {position}. {BlockwiseRead.Advice}");
            writer.ExtendFor(length);
            FailedSync.Sync(disk, path, file);
            if (hasSyncFailed)
                FailedSync.Clear(disk, path);
            return writer;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the journal with a new file that holds these replicas; durable on return.</summary>
    public static JournalWriter Rewrite(
        IDisk disk,
        string path,
        Guid nodeUuid,
        long generation,
        ReplicaSnapshot snapshot,
        int extensionRecords
    )
    {
        var temporary = path + AtomicFile.TemporarySuffix;
        disk.DeleteFile(temporary);
        var file = disk.Open(temporary, DiskOpenMode.CreateNew);
        try
        {
            var header = new byte[JournalFormat.SlotBytes];
            var crc = JournalFormat.WriteHeader(header, nodeUuid, generation, (uint)snapshot.Replicas.Count);
            file.Write(header, 0);
            var writer = new JournalWriter(file, crc, generation, extensionRecords);
            writer.Append([
                .. snapshot.Replicas.Select(replica => new PendingSave(
                    new JournalRecord(replica.Key, JournalRecordKind.State, replica.Value),
                    0,
                    null
                )),
            ]);
            disk.Rename(temporary, path);
            Sync(path, () => disk.SyncDirectory(DiskPath.DirectoryOf(path)));
            return writer;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Writes and syncs the batch. After a disk-full error the writer's state is unchanged, and the caller may retry
    /// the same batch, optionally with more records appended.
    /// </summary>
    public void Append(IReadOnlyList<PendingSave> batch)
    {
        var bytes = batch.Count * JournalFormat.SlotBytes;
        var position = ((long)Slots + 1) * JournalFormat.SlotBytes;
        ExtendFor(position + bytes);
        if (_buffer.Length < bytes)
            _buffer = new byte[Math.Max(bytes, _buffer.Length * 2)];
        var crc = _lastCrc;
        for (var i = 0; i < batch.Count; i++)
        {
            var place = new JournalPosition(Slots + 1 + (uint)i, crc, Slots);
            crc = JournalFormat.WriteRecord(
                _buffer.AsSpan(i * JournalFormat.SlotBytes),
                batch[i].Record,
                place,
                _headerCrc
            );
        }

        if (bytes > 0)
            _file.Write(_buffer.AsSpan(0, bytes), position);
        Sync(StateJournal.Path, _file.SyncData);
        Slots += (uint)batch.Count;
        _lastCrc = crc;
    }

    public void Dispose() => _file.Dispose();

    /// <summary>
    /// Makes every fsync error permanent. Afterwards the file's content is unknown, as is whether a preceding rename
    /// took effect.
    /// </summary>
    private static void Sync(string path, Action sync)
    {
        try
        {
            sync();
        }
        catch (DiskException e) when (e.Failure != DiskFailure.Io)
        {
            throw new DiskException(DiskFailure.Io, path, e.Message, e);
        }
    }

    /// <summary>
    /// Extends the file with zeros when less than half of one preallocation step is left. This reserves space for votes
    /// on a full disk. A sparse extension would not work, because filling it needs free space and a file system journal
    /// commit.
    /// </summary>
    private void ExtendFor(long end)
    {
        var extension = (long)_extensionRecords * JournalFormat.SlotBytes;
        var length = _file.Length;
        if (length - end >= extension / 2)
            return;
        var zeros = new byte[Math.Max(end, length) - length + extension];
        try
        {
            _file.Write(zeros, length);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Full && _file.Length >= end)
        {
            // The preallocated space still covers this write. It is replenished when the disk has space again.
        }
    }
}
