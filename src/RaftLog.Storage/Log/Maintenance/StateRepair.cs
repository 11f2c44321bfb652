using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Records the corrupt entries that a replay has skipped, and replaces the stored states after those entries are
/// repaired.
/// </summary>
public sealed class StateRepair
{
    private readonly PartitionLog _log;
    private readonly SegmentFiles _files;

    internal StateRepair(PartitionLog log, SegmentFiles files) => (_log, _files) = (log, files);

    /// <summary>
    /// The first index of each corrupt range that a replay has skipped. Snapshots and saved states after such an index
    /// lack the effects of the skipped entries, and must be rebuilt once the range is repaired. Blocks.
    /// </summary>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public IReadOnlyList<LogIndex> ReadSkipped()
    {
        var note = SidecarFile.SkippedInReplay.TryRead(_files) ?? [];
        return
        [
            .. note.Chunk(sizeof(long))
                .Select(static bytes => new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes))),
        ];
    }

    /// <summary>Durably replaces the list of <see cref="ReadSkipped"/>. Blocks.</summary>
    /// <returns>False after an I/O error.</returns>
    public bool TrySaveSkipped(IReadOnlyList<LogIndex> indexes)
    {
        ArgumentNullException.ThrowIfNull(indexes);
        var note = new byte[indexes.Count * sizeof(long)];
        for (var i = 0; i < indexes.Count; i++)
            BinaryPrimitives.WriteInt64LittleEndian(note.AsSpan(i * sizeof(long)), indexes[i].Value);
        return SidecarFile.SkippedInReplay.TryWrite(_files, note);
    }

    /// <summary>
    /// Replaces the state in the snapshot of a segment. Blocks. Call this only before the first append.
    /// </summary>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public void ReplaceSnapshotState(LogIndex firstIndex, ReadOnlyMemory<byte> state)
    {
        if (_log.ReadSnapshot(firstIndex) is not { } snapshot)
            return;
        ChangeFiles(() =>
            WholeFile.Replace(
                _files.Disk,
                _files.PathOf(firstIndex, SegmentNames.SnapshotSuffix),
                (snapshot with { State = state }).Encode(_log.Group),
                sync: true
            )
        );
    }

    /// <summary>Durably deletes the saved states. Blocks. Call this only before the first append.</summary>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public void DeleteSavedStates() => ChangeFiles(new StateFiles(_files, _log.Group).Delete);

    private void ChangeFiles(Action change)
    {
        try
        {
            change();
            _files.Disk.SyncDirectory(_files.Directory);
        }
        catch (DiskException e)
        {
            throw new StorageFailedException(e.Path, "the state cannot be rebuilt after a repair", e);
        }
    }
}
