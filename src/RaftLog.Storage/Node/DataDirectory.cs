using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// A node's data directory: its identity, exclusive lock, clean-shutdown marker and trash. Missing metadata is never
/// recreated: a directory that has data but no identity file is rejected.
/// </summary>
/// <remarks>
/// Not thread-safe, except <see cref="MoveToTrash"/>, <see cref="Quarantine"/> and <see cref="PurgeTrash"/>.
/// </remarks>
public sealed class DataDirectory : IDisposable
{
    /// <summary>The identity file.</summary>
    public const string MetaPath = "meta.json";

    /// <summary>The folder that deleted replicas are renamed into.</summary>
    public const string TrashDirectory = "trash";

    /// <summary>
    /// The folder that corrupt replicas are renamed into before they are refilled from their leaders.
    /// </summary>
    public const string QuarantineDirectory = "quarantine";

    /// <summary>
    /// The clean-shutdown marker, which exists from a clean shutdown until the next successful startup.
    /// </summary>
    public const string CleanStopPath = "clean-stop";

    /// <summary>The lock file.</summary>
    public const string LockPath = ".lock";

    private readonly IDisposable _lock;
    private readonly string _location;
    private readonly string _bootId;
    private readonly IoLock _metaGate = new();
    private readonly IoLock _trashGate = new();
    private readonly HashSet<string> _unsyncedFolders = new(StringComparer.Ordinal);
    private int _purges;
    private volatile bool _isPurgeStopped;
    private NodeMeta _meta;

    private DataDirectory(IDisk disk, DataDirectoryOptions options, IDisposable heldLock, NodeMeta meta)
    {
        Disk = disk;
        Folders = new LogFolderCreator(disk);
        Reserve = new DiskReserve(disk);
        (_location, _bootId, _lock, _meta) = (options.Location, options.BootId, heldLock, meta);
    }

    /// <summary>The underlying disk.</summary>
    public IDisk Disk { get; }

    /// <summary>Creates replica folders. Thread-safe.</summary>
    public LogFolderCreator Folders { get; }

    /// <summary>The space reserved for the writes that free up a full disk.</summary>
    public DiskReserve Reserve { get; }

    /// <summary>True if this call to <see cref="Open"/> created the directory.</summary>
    public bool IsNew { get; private init; }

    /// <summary>The node that owns the directory.</summary>
    public NodeId NodeId => new(_meta.NodeId);

    /// <summary>The directory's unique id. A wiped node gets a new id.</summary>
    public Guid NodeUuid => _meta.NodeUuid;

    /// <summary>The cluster id; null until the node has joined a cluster.</summary>
    public string? ClusterId => _meta.ClusterId;

    /// <summary>
    /// The cluster's bootstrap record; null before bootstrap, or if the directory was bound to a cluster without such a
    /// record.
    /// </summary>
    public Formation? Formation => _meta.Formation?.ToFormation();

    /// <summary>True when the previous run ended with <see cref="MarkCleanStop"/>.</summary>
    public bool WasStoppedCleanly { get; private init; }

    /// <summary>
    /// True if the last run did not shut down cleanly and the machine has rebooted since. Writes acknowledged from
    /// memory may then be lost. Stays true across restarts until <see cref="RecordBoot"/>.
    /// </summary>
    public bool MayHaveLostUnsynced => !WasStoppedCleanly && _meta.BootId != _bootId;

    /// <summary>
    /// Opens the directory, or initialises it if it is empty. An existing directory is not modified before
    /// <see cref="RecordBoot"/>, so a failed startup leaves it unchanged. The only exception is completing an
    /// interrupted replace of <c>meta.json</c>.
    /// </summary>
    /// <exception cref="DataDirectoryException">
    /// The directory is in use, belongs to another node or cluster, is corrupt, or is not writable.
    /// </exception>
    /// <exception cref="DiskException">An I/O error.</exception>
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
    /// <exception cref="DataDirectoryException">
    /// The directory is in use, has no identity, is corrupt, or cannot be written.
    /// </exception>
    public static DataDirectory OpenExisting(IDisk disk, string location)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var content = ReadMeta(disk, location) ?? throw DataDirectoryErrors.Corrupt(location, "it is missing");

        // Ignore a decoding error here: Open decodes meta.json again and reports the error.
        var meta = NodeMeta.TryDecode(content, out _);
        return Open(
            disk,
            new DataDirectoryOptions
            {
                Location = location,
                NodeId = new NodeId(meta?.NodeId ?? 0),
                BootId = meta?.BootId ?? "",
                CreatedBy = "",
            }
        );
    }

    /// <summary>
    /// Starts a run: records the current boot id and deletes the clean-shutdown marker. Call this after all startup
    /// checks have passed and the replicas affected by <see cref="MayHaveLostUnsynced"/> are durably marked suspect,
    /// but before any log is written. Durable on return.
    /// </summary>
    public void RecordBoot()
    {
        // In this order, a crash between the steps is harmless: either the marker or the current boot id is on disk.
        if (_meta.BootId != _bootId)
            Rewrite(_meta with { BootId = _bootId });
        if (WasStoppedCleanly)
            AtomicFile.Delete(Disk, CleanStopPath);
        DeleteLeftovers();
    }

    /// <summary>Permanently binds the directory to a cluster; durable on return.</summary>
    /// <exception cref="DataDirectoryException">The directory already belongs to another cluster.</exception>
    public void BindToCluster(string clusterId)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        if (_meta.ClusterId == clusterId)
            return;
        if (_meta.ClusterId is { } other)
            throw DataDirectoryErrors.ForeignCluster(_location, other, clusterId);
        Rewrite(_meta with { ClusterId = clusterId });
    }

    /// <summary>
    /// Stores the cluster's bootstrap record; durable on return. A complete record permanently binds the directory to
    /// its cluster. An incomplete record can only be replaced by its completed version, or by a record that supersedes
    /// it.
    /// </summary>
    /// <exception cref="DataDirectoryException">
    /// The directory belongs to another cluster, or takes part in bootstrapping another cluster.
    /// </exception>
    public void SaveFormation(Formation formation)
    {
        ArgumentNullException.ThrowIfNull(formation);
        if (Formation is { } stored)
        {
            if (stored == formation || (stored.IsComplete && stored.IsSameAs(formation)))
                return;
            if (!stored.IsSameAs(formation) && !formation.Supersedes(stored))
            {
                throw DataDirectoryErrors.ForeignCluster(_location, stored.ClusterId, formation.ClusterId);
            }
        }

        if (_meta.ClusterId is { } other && other != formation.ClusterId)
        {
            throw DataDirectoryErrors.ForeignCluster(_location, other, formation.ClusterId);
        }

        Rewrite(
            _meta with
            {
                Formation = NodeFormation.Of(formation),
                ClusterId = formation.IsComplete ? formation.ClusterId : _meta.ClusterId,
            }
        );
    }

    /// <summary>Reads a small file; null if it does not exist.</summary>
    /// <exception cref="DiskException">An I/O error, or the file is longer than the limit.</exception>
    public byte[]? TryReadFile(string name, int bytesMax) => AtomicFile.TryRead(Disk, name, bytesMax);

    /// <summary>Durably writes a small file, unless it already has this content.</summary>
    /// <exception cref="DiskException">An I/O error.</exception>
    public void WriteFileIfChanged(string name, ReadOnlySpan<byte> content)
    {
        if (Disk.FileExists(name))
        {
            using var file = Disk.Open(name, DiskOpenMode.Read);
            var stored = new byte[content.Length];
            if (file.Length == content.Length && file.Read(stored, 0) == stored.Length && content.SequenceEqual(stored))
                return;
        }

        AtomicFile.Write(Disk, name, content);
    }

    /// <summary>
    /// Writes the clean-shutdown marker, as the last step of a shutdown. All writers must have stopped and all data
    /// must be durable, because memory-mode replicas are trusted on the basis of this marker.
    /// </summary>
    public void MarkCleanStop()
    {
        Disk.Open(CleanStopPath, DiskOpenMode.OpenOrCreate).Dispose();
        Disk.SyncDirectory("");
    }

    /// <summary>Creates the trash in advance, so that a deletion needs no free inode. Never throws.</summary>
    public void PrepareTrash()
    {
        try
        {
            Disk.CreateDirectory(TrashDirectory);
        }
        catch (DiskException)
        {
            // The first deletion tries again, and reports the error.
        }
    }

    /// <summary>
    /// Durably renames replica folders into the trash, where <see cref="PurgeTrash"/> deletes them later. Missing
    /// folders are ignored. The number of fsyncs does not grow with the number of folders.
    /// </summary>
    public void MoveToTrash(params IReadOnlyCollection<string> directories)
    {
        ArgumentNullException.ThrowIfNull(directories);
        foreach (var directory in directories)
            DiskPath.Check(directory);
        using (_trashGate.EnterScope())
            Reserve.RunWithReserve(() => MoveInto(TrashDirectory, directories));
    }

    /// <summary>
    /// Durably renames a corrupt replica's folder into quarantine, if the folder exists. It may hold the last copy of
    /// some records.
    /// </summary>
    /// <param name="directory">The replica's folder.</param>
    /// <param name="redundantIn">The term in which the other replicas had all its entries; null without proof.</param>
    /// <returns>False if the folder does not exist.</returns>
    public bool Quarantine(string directory, Term? redundantIn = null)
    {
        DiskPath.Check(directory);
        using (_trashGate.EnterScope())
            return MoveInto(QuarantineDirectory, [directory], RedundantLog.SuffixOf(redundantIn));
    }

    /// <summary>
    /// Durably renames a quarantined folder to a replica's folder, and quarantines the folder that is there.
    /// </summary>
    public void RestoreQuarantined(string quarantined, string directory)
    {
        Quarantine(directory);
        using (_trashGate.EnterScope())
        {
            Disk.Rename(quarantined, directory);
            Disk.SyncDirectory(DiskPath.DirectoryOf(directory));
            Disk.SyncDirectory(QuarantineDirectory);
        }
    }

    /// <summary>
    /// Lists the folders that <see cref="Quarantine"/> has created for a replica; empty after an I/O error.
    /// Thread-safe.
    /// </summary>
    public IReadOnlyList<string> ListQuarantined(string directory)
    {
        try
        {
            var prefix = DiskPath.NameOf(directory) + ".";
            return
            [
                .. Disk.ListDirectories(QuarantineDirectory)
                    .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
                    .Select(static name => DiskPath.Combine(QuarantineDirectory, name)),
            ];
        }
        catch (DiskException)
        {
            return [];
        }
    }

    /// <summary>
    /// Deletes the contents of the trash. Blocks, so run it on an I/O worker. A concurrent call returns immediately and
    /// leaves its work to the running purge. <see cref="MoveToTrash"/> never waits for a purge.
    /// </summary>
    /// <param name="onSkipped">Receives the error of each folder that remains. If null, errors throw.</param>
    /// <returns>The number of folders deleted.</returns>
    public int PurgeTrash(Action<DiskException>? onSkipped = null)
    {
        if (Interlocked.Increment(ref _purges) > 1)
            return 0;
        var deleted = 0;
        var requests = 0;
        try
        {
            do
            {
                requests = Volatile.Read(ref _purges);
                var deletedBefore = deleted;
                foreach (var name in Disk.ListDirectories(TrashDirectory))
                {
                    if (_isPurgeStopped)
                        return deleted;
                    try
                    {
                        Disk.DeleteDirectory(DiskPath.Combine(TrashDirectory, name));
                        deleted++;
                    }
                    catch (DiskException e) when (onSkipped is not null)
                    {
                        onSkipped(e);
                    }
                }

                if (deleted > deletedBefore)
                    Disk.SyncDirectory(TrashDirectory);
            } while (Interlocked.CompareExchange(ref _purges, 0, requests) != requests);
        }
        catch
        {
            Volatile.Write(ref _purges, 0);
            throw;
        }

        return deleted;
    }

    /// <summary>
    /// Stops a running purge after its current folder, so that shutdown is not delayed. The next run deletes the rest.
    /// </summary>
    public void EndPurge() => _isPurgeStopped = true;

    /// <summary>Releases the directory lock. Does not write the clean-shutdown marker.</summary>
    public void Dispose() => _lock.Dispose();

    /// <summary>Makes releases without this format reject the directory; durable on return. Thread-safe.</summary>
    internal void RequireFormat(int format)
    {
        using (_metaGate.EnterScope())
        {
            if (_meta.FormatVersion < format)
                Rewrite(_meta with { FormatVersion = format });
        }
    }

    private bool MoveInto(string folder, IReadOnlyCollection<string> directories, string suffix = "")
    {
        foreach (var directory in directories)
            Folders.Forget(directory);
        var parents = directories.Select(DiskPath.DirectoryOf).Distinct(StringComparer.Ordinal).ToList();
        var existing = parents
            .SelectMany(parent => Disk.ListDirectories(parent).Select(name => DiskPath.Combine(parent, name)))
            .ToHashSet(StringComparer.Ordinal);
        var moved = directories.Where(existing.Remove).ToList();

        // An earlier call may have renamed these folders, and then failed to sync.
        if (moved.Count == 0 && !_unsyncedFolders.Contains(folder))
            return false;
        Disk.CreateDirectory(folder);
        Disk.SyncDirectory(""); // otherwise a power failure could lose the folder and its contents
        var taken = Disk.ListDirectories(folder).ToHashSet(StringComparer.Ordinal);
        _unsyncedFolders.Add(folder);
        foreach (var directory in moved)
        {
            var number = 0;
            string target;
            do target = string.Create(CultureInfo.InvariantCulture, $"{DiskPath.NameOf(directory)}.{number++}{suffix}");
            while (!taken.Add(target));
            Disk.Rename(directory, DiskPath.Combine(folder, target));
        }

        // Sync the target first: if the rename is not crash-atomic, the folder may end up with two names, but never
        // with none.
        Disk.SyncDirectory(folder);
        foreach (var parent in parents)
            Disk.SyncDirectory(parent);
        _unsyncedFolders.Remove(folder);
        return moved.Count > 0;
    }

    private static DataDirectory OpenLocked(IDisk disk, DataDirectoryOptions options, IDisposable heldLock)
    {
        // Directory changes by a crashed process may be visible but not yet durable. Sync before relying on them.
        disk.SyncDirectory("");
        var content = ReadMeta(disk, options.Location);
        var isNew = content is null;
        if (isNew)
            RejectDataWithoutIdentity(disk, options.Location);
        var meta = content is null ? NewMeta(options) : Decode(content, options);
        if (isNew)
            AtomicFile.Write(disk, MetaPath, meta.Encode());
        if (!meta.IsComplete)
        {
            // Once IsComplete is written, a missing journal means corruption rather than a new directory.
            StateJournal.Create(disk, meta.NodeUuid);
            meta = meta with { IsComplete = true };
            AtomicFile.Write(disk, MetaPath, meta.Encode());
        }

        var directory = new DataDirectory(disk, options, heldLock, meta)
        {
            IsNew = isNew,
            WasStoppedCleanly = disk.FileExists(CleanStopPath),
        };
        if (options.ClusterId is { } clusterId && meta.ClusterId is not null)
            directory.BindToCluster(clusterId);
        return directory;
    }

    private static NodeMeta NewMeta(DataDirectoryOptions options) =>
        new()
        {
            FormatVersion = NodeMeta.InitialFormat,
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
            // Accept only a temporary file with IsComplete set. A meta.json without that flag is the first version ever
            // written, so it was not replacing an older file.
            AtomicFile.FinishReplacing(disk, MetaPath, temporary =>
                AtomicFile.TryRead(disk, temporary, NodeMeta.BytesMax) is { } next
                && NodeMeta.TryDecode(next, out _) is { IsComplete: true }
            );
            return AtomicFile.TryRead(disk, MetaPath, NodeMeta.BytesMax);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Resources)
        {
            throw DataDirectoryErrors.Corrupt(location, $"it cannot be read: {e.Message}", e);
        }
    }

    private static NodeMeta Decode(byte[] content, DataDirectoryOptions options)
    {
        if (NodeMeta.TryReadFormat(content) is > NodeMeta.CurrentFormat and var format)
        {
            throw DataDirectoryErrors.NewerFormat(options.Location, format);
        }

        var meta = NodeMeta.TryDecode(content, out var problem)
            ?? throw DataDirectoryErrors.Corrupt(options.Location, problem);
        if (meta.NodeId != options.NodeId.Value)
            throw DataDirectoryErrors.WrongNode(options.Location, meta.NodeId, options.NodeId);
        if (options.ClusterId is { } configured && meta.ClusterId is { } own && own != configured)
        {
            throw DataDirectoryErrors.ForeignCluster(options.Location, own, configured);
        }

        return meta;
    }

    /// <summary>
    /// Rejects a non-empty directory without <c>meta.json</c>. Ignores the lock file, the reserve, the probe, an
    /// unfinished <c>meta.json</c> and <c>lost+found</c>.
    /// </summary>
    private static void RejectDataWithoutIdentity(IDisk disk, string location)
    {
        var found = disk.ListDirectories("").FirstOrDefault(name => name != "lost+found")
            ?? disk.ListFiles("")
                .FirstOrDefault(name =>
                    name
                        is not (LockPath or DiskReserve.Path or DiskProbe.Path or MetaPath + AtomicFile.TemporarySuffix)
                    && !AtomicFile.IsLeftover(disk, name)
                );
        if (found is not null)
            throw DataDirectoryErrors.IdentityMissing(location, found);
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
                // The leftover file is harmless, and the next startup retries.
            }
        }
    }

    private void Rewrite(NodeMeta meta)
    {
        using (_metaGate.EnterScope())
        {
            meta = meta with { FormatVersion = Math.Max(meta.FormatVersion, _meta.FormatVersion) };
            Reserve.RunWithReserve(() => AtomicFile.Write(Disk, MetaPath, meta.Encode()));
            _meta = meta;
        }
    }
}
