using System.Collections.Concurrent;
using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// Keeps the WAL records of a replica whose segment was missing at startup, and replays them when the operator has
/// restored the replica's folder. Each folder's records are in a file of the WAL's format, in the quarantine.
/// </summary>
/// <remarks>Thread-safe for different folders. All methods block, unless the folder has no orphaned records.</remarks>
internal sealed class OrphanedRecords(DataDirectory directory, StateJournal journal, WalOptions options)
{
    private const string Suffix = ".wal";
    private const string SupersededSuffix = ".old";

    private readonly ConcurrentDictionary<string, bool> _folders = new(StringComparer.Ordinal);

    private IDisk Disk => directory.Disk;

    /// <summary>Finds the files of earlier runs.</summary>
    internal void Load()
    {
        foreach (var name in Disk.ListFiles(DataDirectory.QuarantineDirectory))
        {
            if (name.EndsWith(Suffix, StringComparison.Ordinal))
                _folders[name[..^Suffix.Length]] = true;
        }
    }

    /// <summary>
    /// Durably copies a folder's records out of the WAL, and marks the replica as suspect. Does nothing if the state
    /// journal shows that the broker itself removed the log.
    /// </summary>
    internal void Save(string folder, WalReplay source)
    {
        if (
            GroupOf(folder) is not { } group
            || !journal.TryGet(group, out var replica)
            || (replica.Flags & ReplicaFlags.Refilling) != 0
        )
            return;
        journal.AddFlags(group, ReplicaFlags.Suspect);
        journal.MakeDurable();
        var content = WalFile.Encode(source.ReadFrames(folder));
        directory.Reserve.RunWithReserve(() =>
        {
            WalQuarantine.CreateFolder(Disk);
            AtomicFile.Write(Disk, PathOf(folder), content);
        });
        _folders[folder] = true;
        options.OnRecordsOrphaned?.Invoke(folder, PathOf(folder));
    }

    /// <summary>Replays a folder's records if the folder has segments. Must precede opening the log.</summary>
    /// <exception cref="LogCorruptException">The folder lacks its last segment. The records are kept.</exception>
    internal void Restore(string folder)
    {
        if (!_folders.ContainsKey(folder))
            return;
        var last = Disk.ListFiles(folder)
            .LastOrDefault(static name => SegmentNames.TryParse(name, SegmentNames.LogSuffix, out _));
        if (last is null)
            return;
        if (TryReplay(PathOf(folder), lastSegment: $"{folder}/{last}"))
            AtomicFile.Delete(Disk, PathOf(folder));
        Supersede(folder);
    }

    /// <summary>Ensures that a folder's records are never replayed. Must precede the first write to its log.</summary>
    internal void Supersede(string folder)
    {
        if (!_folders.ContainsKey(folder))
            return;
        var path = PathOf(folder);
        if (Disk.FileExists(path))
        {
            Disk.Rename(path, path + SupersededSuffix);
            options.OnQuarantined?.Invoke(path + SupersededSuffix);
        }

        // The operator may have deleted the whole quarantine.
        if (Disk.ListDirectories("").Contains(DataDirectory.QuarantineDirectory))
            Disk.SyncDirectory(DataDirectory.QuarantineDirectory);
        _folders.TryRemove(folder, out _);
    }

    private static string PathOf(string folder) => $"{DataDirectory.QuarantineDirectory}/{folder}{Suffix}";

    /// <summary>Parses a replica's folder name (docs/internals/log-format.md, Data directory).</summary>
    private static RaftGroupId? GroupOf(string folder)
    {
        var parts = folder.Split('.');
        var isWitness = parts[^1] == "witness";
        if (
            parts[..^(isWitness ? 1 : 0)] is not [.., var name, var id]
            || !KafkaUuid.TryParse(id, out var topicId)
            || !int.TryParse(name.AsSpan(name.LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out var partition)
        )
            return null;
        var group = new RaftGroupId(topicId, partition);
        return isWitness ? group.ForWitness : group;
    }

    /// <summary>Returns true if the segments now hold all of the file's records.</summary>
    private bool TryReplay(string path, string lastSegment)
    {
        using var file = WalFile.TryOpen(Disk, DiskOpenMode.Read, path);
        if (file is null)
            return false;
        var scan = new WalScan(file, file.End);

        // Without that segment the log would reuse acknowledged offsets, and the records could never be replayed.
        if (scan.Records.Keys.FirstOrDefault(each => string.CompareOrdinal(each, lastSegment) > 0) is { } missing)
        {
            var problem =
                $"the segment is missing, although {path} has records for it; restore the segment, or delete that file to continue without those records";
            throw LogCorruptException.Of(CorruptionKind.Missing, missing, 0, new LogIndex(1), problem);
        }

        // The restored folder may have newer entries, for example from another replica.
        var replay = new WalReplay(Disk, file, scan) { FillsZerosOnly = true };
        var isComplete = scan.CorruptionEnd is null;
        foreach (var segment in scan.Records.Keys)
            directory.Reserve.RunWithReserve(() => isComplete &= Disk.FileExists(segment) && replay.Replay(segment));
        return isComplete;
    }
}
