using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Node;

/// <summary>
/// A node's data directory: its identity, the lock that keeps others out, the mark of a clean stop, and the trash. Opening it
/// never makes up what is missing: data without an identity is refused, not adopted.
/// </summary>
/// <remarks>Not thread-safe, except <see cref="MoveToTrash"/>, <see cref="Quarantine"/> and <see cref="PurgeTrash"/>.</remarks>
public sealed class DataDirectory : IDisposable
{
    /// <summary>The identity file.</summary>
    public const string MetaPath = "meta.json";

    /// <summary>The folder that deleted replicas are renamed into.</summary>
    public const string TrashDirectory = "trash";

    /// <summary>The folder that damaged replicas are renamed into before they are filled again from their leaders.</summary>
    public const string QuarantineDirectory = "quarantine";

    /// <summary>Exists from a clean stop to the next start that is not refused.</summary>
    public const string CleanStopPath = "clean-stop";

    /// <summary>The file that carries the lock.</summary>
    public const string LockPath = ".lock";

    private readonly IDisposable _lock;
    private readonly string _location;
    private readonly string _bootId;
    private readonly Lock _trashGate = new();
    private readonly HashSet<string> _unsyncedFolders = new(StringComparer.Ordinal);
    private int _purges;
    private volatile bool _isPurgeOver;
    private NodeMeta _meta;

    private DataDirectory(IDisk disk, DataDirectoryOptions options, IDisposable heldLock, NodeMeta meta)
    {
        Disk = disk;
        Folders = new FolderNames(disk);
        Reserve = new DiskReserve(disk);
        (_location, _bootId, _lock, _meta) = (options.Location, options.BootId, heldLock, meta);
    }

    /// <summary>The disk it lies on.</summary>
    public IDisk Disk { get; }

    /// <summary>Makes the folders of replicas; any thread.</summary>
    public FolderNames Folders { get; }

    /// <summary>The space that is held back for freeing a full disk.</summary>
    public DiskReserve Reserve { get; }

    /// <summary>True when this call of <see cref="Open"/> made it.</summary>
    public bool IsNew { get; private init; }

    /// <summary>The node it belongs to.</summary>
    public NodeId NodeId => new(_meta.NodeId);

    /// <summary>The identity of this copy of the node; a wiped node gets another.</summary>
    public Guid NodeUuid => _meta.NodeUuid;

    /// <summary>The cluster it belongs to; null until it has joined one.</summary>
    public string? ClusterId => _meta.ClusterId;

    /// <summary>How the cluster was formed, as far as this node keeps it; null before, and for a directory that was bound without it.</summary>
    public Formation? Formation => _meta.Formation?.ToFormation();

    /// <summary>True when the previous run ended with <see cref="MarkCleanStop"/>.</summary>
    public bool WasStoppedCleanly { get; private init; }

    /// <summary>
    /// True when the machine has gone down since the last run and that run had not stopped cleanly: what was acknowledged from memory may
    /// be lost. Stays true over restarts until <see cref="RecordBoot"/>.
    /// </summary>
    public bool MayHaveLostUnsynced => !WasStoppedCleanly && _meta.BootId != _bootId;

    /// <summary>
    /// Opens the directory, or makes it when it is empty. One that existed is not changed before <see cref="RecordBoot"/>, so a start that
    /// is refused leaves it as it was; only a <c>meta.json</c> that a kill kept from its place gets there.
    /// </summary>
    /// <exception cref="DataDirectoryException">It is in use, not ours, damaged, or cannot be written.</exception>
    public static DataDirectory Open(IDisk disk, DataDirectoryOptions options)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(options);
        IDisposable? heldLock = null;
        try
        {
            heldLock = disk.TryLock(LockPath) ?? throw DataDirectoryErrors.InUse(options.Location);
            var directory = OpenLocked(disk, options, heldLock);
            heldLock = null;
            return directory;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Access)
        {
            throw DataDirectoryErrors.NotWritable(options.Location, e);
        }
        finally
        {
            heldLock?.Dispose();
        }
    }

    /// <summary>Opens the directory of any node for an offline tool. It never creates a directory.</summary>
    /// <exception cref="DataDirectoryException">The directory is in use, has no identity, is corrupt, or cannot be written.</exception>
    public static DataDirectory OpenExisting(IDisk disk, string location)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var content = ReadMeta(disk, location) ?? throw DataDirectoryErrors.Damaged(location, "it is missing");

        // Open reports why an identity cannot be decoded.
        var meta = NodeMeta.TryDecode(content, out _);
        return Open(disk, new DataDirectoryOptions { Location = location, NodeId = new NodeId(meta?.NodeId ?? 0), BootId = meta?.BootId ?? "", CreatedBy = "" });
    }

    /// <summary>
    /// Begins a run: says that replicas are sound as of this boot, and uses up the mark of the last clean stop. Called once nothing can refuse
    /// the directory any more and those replicas that <see cref="MayHaveLostUnsynced"/> casts doubt on are marked suspect, durably, and before
    /// any log is written. Durable on return.
    /// </summary>
    public void RecordBoot()
    {
        // In this order a crash in between costs nothing: the mark, or the boot it vouched for, is on record.
        if (_meta.BootId != _bootId) Rewrite(_meta with { BootId = _bootId });
        if (WasStoppedCleanly) AtomicFile.Delete(Disk, CleanStopPath);
        DeleteLeftovers();
    }

    /// <summary>Binds the directory to a cluster for good; durable on return.</summary>
    /// <exception cref="DataDirectoryException">It belongs to another cluster already.</exception>
    public void BindToCluster(string clusterId)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        if (_meta.ClusterId == clusterId) return;
        if (_meta.ClusterId is { } other) throw DataDirectoryErrors.ForeignCluster(_location, other, clusterId);
        Rewrite(_meta with { ClusterId = clusterId });
    }

    /// <summary>
    /// Keeps how the cluster was, or is being, formed; durable on return. A complete one binds the directory to its cluster for good; an
    /// incomplete one can only be completed.
    /// </summary>
    /// <exception cref="DataDirectoryException">It belongs to another cluster, or takes part in forming another one.</exception>
    public void KeepFormation(Formation formation)
    {
        ArgumentNullException.ThrowIfNull(formation);
        if (Formation is { } kept)
        {
            if (kept == formation || (kept.IsComplete && kept.IsSameAs(formation))) return;
            if (!kept.IsSameAs(formation)) throw DataDirectoryErrors.ForeignCluster(_location, kept.ClusterId, formation.ClusterId);
        }

        if (_meta.ClusterId is { } other && other != formation.ClusterId)
        {
            throw DataDirectoryErrors.ForeignCluster(_location, other, formation.ClusterId);
        }

        Rewrite(_meta with
        {
            Formation = NodeFormation.Of(formation),
            ClusterId = formation.IsComplete ? formation.ClusterId : _meta.ClusterId,
        });
    }

    /// <summary>Keeps a small file that this program does not read itself; durable on return, and not written when it is there already.</summary>
    /// <exception cref="DiskException">The disk refuses.</exception>
    public void KeepForTools(string name, ReadOnlySpan<byte> content)
    {
        if (Disk.FileExists(name))
        {
            using var file = Disk.Open(name, DiskOpenMode.Read);
            var kept = new byte[content.Length];
            if (file.Length == content.Length && file.Read(kept, 0) == kept.Length && content.SequenceEqual(kept)) return;
        }

        AtomicFile.Write(Disk, name, content);
    }

    /// <summary>
    /// The last act of a clean stop: the caller has stopped all writers, and everything written is durable. A memory-mode replica is
    /// trusted on the strength of this mark.
    /// </summary>
    public void MarkCleanStop()
    {
        Disk.Open(CleanStopPath, DiskOpenMode.OpenOrCreate).Dispose();
        Disk.SyncDirectory("");
    }

    /// <summary>
    /// Takes replicas' folders out of the way: they are renamed into the trash, durably, and their bytes go with <see cref="PurgeTrash"/>.
    /// Those that do not exist are passed over. Many at once cost as many syncs as one.
    /// </summary>
    public void MoveToTrash(params IReadOnlyCollection<string> directories)
    {
        ArgumentNullException.ThrowIfNull(directories);
        foreach (var directory in directories) DiskPath.Check(directory);
        lock (_trashGate) Reserve.Cover(() => MoveInto(TrashDirectory, directories));
    }

    /// <summary>
    /// True when a sync of the log in <paramref name="directory"/> failed and nobody has opened it since: what was written before may be lost, however it
    /// reads.
    /// </summary>
    public bool HasFailedSync(string directory)
    {
        var last = Disk.ListFiles(directory).Where(static name => name.EndsWith(SegmentNames.LogSuffix, StringComparison.Ordinal)).Max(StringComparer.Ordinal);
        return last is not null && FailedSync.IsMarked(Disk, $"{directory}/{last}");
    }

    /// <summary>
    /// Takes a damaged replica's folder out of the way and keeps it for inspection: it is renamed, durably, and stays until somebody deletes
    /// it, however many there are of one replica: each may be the last copy of something. Nothing happens when it does not exist.
    /// </summary>
    public void Quarantine(string directory)
    {
        DiskPath.Check(directory);
        lock (_trashGate) MoveInto(QuarantineDirectory, [directory]);
    }

    /// <summary>The folders that <see cref="Quarantine"/> has made of a replica's folder; none after an I/O error. Any thread.</summary>
    public IReadOnlyList<string> ListQuarantined(string directory)
    {
        try
        {
            var prefix = DiskPath.NameOf(directory) + ".";
            return [.. Disk.ListDirectories(QuarantineDirectory).Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(static name => DiskPath.Combine(QuarantineDirectory, name))];
        }
        catch (DiskException)
        {
            return [];
        }
    }

    /// <summary>
    /// Deletes what is in the trash; blocks for as long as that takes, so it is a job for the I/O workers. While one of them is at it, others
    /// return at once and leave theirs to it; <see cref="MoveToTrash"/> waits for none of it.
    /// </summary>
    /// <returns>How many folders were deleted.</returns>
    public int PurgeTrash()
    {
        if (Interlocked.Increment(ref _purges) > 1) return 0;
        var deleted = 0;
        var asked = 0;
        try
        {
            do
            {
                asked = Volatile.Read(ref _purges);
                var names = Disk.ListDirectories(TrashDirectory);
                foreach (var name in names)
                {
                    if (_isPurgeOver) return deleted;
                    Disk.DeleteDirectory(DiskPath.Combine(TrashDirectory, name));
                    deleted++;
                }

                if (names.Count > 0) Disk.SyncDirectory(TrashDirectory);
            }
            while (Interlocked.CompareExchange(ref _purges, 0, asked) != asked);
        }
        catch
        {
            Volatile.Write(ref _purges, 0);
            throw;
        }

        return deleted;
    }

    /// <summary>Has a purge under way end with the folder it is at; the next run takes up the rest. A stop must not wait for it.</summary>
    public void EndPurge() => _isPurgeOver = true;

    /// <summary>Lets others in. Does not mark a clean stop.</summary>
    public void Dispose() => _lock.Dispose();

    private void MoveInto(string folder, IReadOnlyCollection<string> directories)
    {
        foreach (var directory in directories) Folders.Forget(directory);
        var parents = directories.Select(DiskPath.DirectoryOf).Distinct(StringComparer.Ordinal).ToList();
        var existing = parents.SelectMany(parent => Disk.ListDirectories(parent).Select(name => DiskPath.Combine(parent, name))).ToHashSet(StringComparer.Ordinal);
        var moved = directories.Where(existing.Remove).ToList();

        // An earlier call may have renamed these folders, and then failed to sync.
        if (moved.Count == 0 && !_unsyncedFolders.Contains(folder)) return;
        Disk.CreateDirectory(folder);
        Disk.SyncDirectory(""); // or a power cut could take the folder with what is moved into it
        var taken = Disk.ListDirectories(folder).ToHashSet(StringComparer.Ordinal);
        _unsyncedFolders.Add(folder);
        foreach (var directory in moved)
        {
            var number = 0;
            string target;
            do target = string.Create(CultureInfo.InvariantCulture, $"{DiskPath.NameOf(directory)}.{number++}");
            while (!taken.Add(target));
            Disk.Rename(directory, DiskPath.Combine(folder, target));
        }

        // The target first: should the file system take a rename apart, the folder has two names for a while, never none.
        Disk.SyncDirectory(folder);
        foreach (var parent in parents) Disk.SyncDirectory(parent);
        _unsyncedFolders.Remove(folder);
    }

    private static DataDirectory OpenLocked(IDisk disk, DataDirectoryOptions options, IDisposable heldLock)
    {
        // What a killed process left in the page cache is visible and perhaps not durable, and from here on it is relied upon.
        disk.SyncDirectory("");
        var content = ReadMeta(disk, options.Location);
        var isNew = content is null;
        if (isNew) RefuseDataWithoutIdentity(disk, options.Location);
        var meta = content is null ? NewMeta(options) : Decode(content, options);
        if (isNew) AtomicFile.Write(disk, MetaPath, meta.Encode());
        if (!meta.IsComplete)
        {
            // From the second write on, a missing journal is damage and never "new and empty".
            StateJournal.Create(disk, meta.NodeUuid);
            meta = meta with { IsComplete = true };
            AtomicFile.Write(disk, MetaPath, meta.Encode());
        }

        var directory = new DataDirectory(disk, options, heldLock, meta) { IsNew = isNew, WasStoppedCleanly = disk.FileExists(CleanStopPath) };
        if (options.ClusterId is { } clusterId && meta.ClusterId is not null) directory.BindToCluster(clusterId);
        return directory;
    }

    private static NodeMeta NewMeta(DataDirectoryOptions options) => new()
    {
        FormatVersion = NodeMeta.CurrentFormat,
        NodeId = options.NodeId.Value,
        NodeUuid = options.NewNodeUuid(),
        ClusterId = null,
        BootId = options.BootId,
        CreatedBy = options.CreatedBy,
        IsComplete = false,
    };

    private static byte[]? ReadMeta(IDisk disk, string location)
    {
        try
        {
            // One that is incomplete is the first, and replaced nothing.
            AtomicFile.FinishReplacing(disk, MetaPath, temporary =>
                AtomicFile.TryRead(disk, temporary, NodeMeta.BytesMax) is { } next && NodeMeta.TryDecode(next, out _) is { IsComplete: true });
            return AtomicFile.TryRead(disk, MetaPath, NodeMeta.BytesMax);
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Io or DiskFailure.Resources)
        {
            throw DataDirectoryErrors.Damaged(location, $"it cannot be read: {e.Message}", e);
        }
    }

    private static NodeMeta Decode(byte[] content, DataDirectoryOptions options)
    {
        if (NodeMeta.TryReadFormat(content) is > NodeMeta.CurrentFormat and var format)
        {
            throw DataDirectoryErrors.NewerFormat(options.Location, format);
        }

        var meta = NodeMeta.TryDecode(content, out var problem) ?? throw DataDirectoryErrors.Damaged(options.Location, problem);
        if (meta.NodeId != options.NodeId.Value) throw DataDirectoryErrors.WrongNode(options.Location, meta.NodeId, options.NodeId);
        if (options.ClusterId is { } configured && meta.ClusterId is { } own && own != configured)
        {
            throw DataDirectoryErrors.ForeignCluster(options.Location, own, configured);
        }

        return meta;
    }

    /// <summary>
    /// Without <c>meta.json</c> only an empty folder is new. The lock, the reserve, an unfinished <c>meta.json</c> and what a fresh file system
    /// brings along do not count.
    /// </summary>
    private static void RefuseDataWithoutIdentity(IDisk disk, string location)
    {
        var found = disk.ListDirectories("").FirstOrDefault(name => name != "lost+found")
            ?? disk.ListFiles("").FirstOrDefault(name => name is not (LockPath or DiskReserve.Path or MetaPath + AtomicFile.TemporarySuffix) && !AtomicFile.IsLeftover(disk, name));
        if (found is not null) throw DataDirectoryErrors.IdentityMissing(location, found);
    }

    private void DeleteLeftovers()
    {
        foreach (var name in Disk.ListFiles("").Where(name => AtomicFile.IsLeftover(Disk, name)))
        {
            try
            {
                Disk.DeleteFile(name);
            }
            catch (DiskException)
            {
                // It is in nobody's way, and the next start tries again.
            }
        }
    }

    private void Rewrite(NodeMeta meta)
    {
        Reserve.Cover(() => AtomicFile.Write(Disk, MetaPath, meta.Encode()));
        _meta = meta;
    }
}
