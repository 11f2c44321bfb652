namespace RaftLog.Storage.Disks;

/// <summary>
/// An in-memory disk. Data lives as long as this object, and syncs are free. Tests can simulate a power failure.
/// Thread-safe.
/// </summary>
/// <param name="capacityBytes">
/// The total capacity for all files in bytes, counted in whole blocks of 16 KiB. Writes beyond the capacity fail with
/// <see cref="DiskFailure.Full"/>.
/// </param>
/// <param name="canLosePower">
/// True to track the synced state for <see cref="CutPower"/>. Each block that changes after a sync is then copied; the
/// copies do not count against the capacity.
/// </param>
public sealed class MemoryDisk(long capacityBytes = long.MaxValue, bool canLosePower = false) : IDisk
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _directories = new(StringComparer.Ordinal) { "" };
    private readonly HashSet<string> _locks = new(StringComparer.Ordinal);
    private readonly MemoryDiskSpace _budget = new(capacityBytes);
    private bool _isOff;

    /// <summary>
    /// Simulates a power failure. This instance then fails all reads, writes and syncs, so code that still uses it can
    /// persist nothing more.
    /// </summary>
    /// <returns>
    /// The disk after power is restored. All files and folders exist, and each file has the contents of its last sync.
    /// </returns>
    /// <exception cref="InvalidOperationException">The disk was created without <c>canLosePower</c>.</exception>
    public MemoryDisk CutPower()
    {
        if (!canLosePower)
            throw new InvalidOperationException(
                "This disk cannot simulate a power failure: it was created without canLosePower."
            );
        var disk = new MemoryDisk(capacityBytes, canLosePower);
        lock (_gate)
        {
            RequirePower("");
            _isOff = true;

            // The files need not lose power atomically: a write that depends on a sync happens after that sync, or not
            // at all.
            foreach (var (path, file) in _files)
                disk._files.Add(path, file.CutPower(disk._budget));
            disk._directories.UnionWith(_directories);
        }

        return disk;
    }

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        DiskPath.Check(path);
        lock (_gate)
        {
            RequirePower(path);
            if (_directories.Contains(path))
                throw AccessError(path, "is a folder");
            var exists = _files.TryGetValue(path, out var file);
            if (exists && mode == DiskOpenMode.CreateNew)
                throw AccessError(path, "already exists");
            if (file is null)
            {
                if (mode is not (DiskOpenMode.CreateNew or DiskOpenMode.OpenOrCreate))
                    throw AccessError(path, "no such file");
                RequireParent(path);
                _files.Add(path, file = new MemoryFile(_budget, canLosePower));
            }

            file.AddReference();
            return new MemoryFileHandle(
                file,
                path,
                writable: mode is not (DiskOpenMode.Read or DiskOpenMode.ReadDirect)
            );
        }
    }

    /// <inheritdoc/>
    public bool FileExists(string path)
    {
        DiskPath.Check(path);
        lock (_gate)
            return _files.ContainsKey(path);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
            return Children(_files.Keys, directory);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
            return Children(_directories, directory);
    }

    /// <inheritdoc/>
    public void CreateDirectory(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
        {
            RequirePower(directory);
            for (var at = directory; at.Length > 0; at = DiskPath.DirectoryOf(at))
            {
                if (_files.ContainsKey(at))
                    throw AccessError(at, "is a file");
                if (!_directories.Add(at))
                    return;
            }
        }
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        DiskPath.Check(from);
        DiskPath.Check(to);
        lock (_gate)
        {
            RequirePower(from);
            RequireParent(to);
            if (_directories.Contains(from))
                RenameDirectory(from, to);
            else
                RenameFile(from, to);
        }
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        DiskPath.Check(path);
        lock (_gate)
        {
            RequirePower(path);
            if (_files.Remove(path, out var file))
                file.ReleaseReference();
        }
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string directory)
    {
        DiskPath.Check(directory);
        lock (_gate)
        {
            RequirePower(directory);
            var prefix = directory + "/";
            foreach (var name in _files.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToArray())
            {
                _files.Remove(name, out var file);
                file?.ReleaseReference();
            }

            _directories.RemoveWhere(name => name == directory || name.StartsWith(prefix, StringComparison.Ordinal));
        }
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
        {
            RequirePower(directory);
            if (!_directories.Contains(directory))
                throw AccessError(directory, "no such folder");
        }
    }

    /// <inheritdoc/>
    public IDisposable? TryLock(string path)
    {
        using (Open(path, DiskOpenMode.OpenOrCreate)) { }

        lock (_gate)
            return _locks.Add(path) ? new HeldLock(this, path) : null;
    }

    /// <inheritdoc/>
    public DiskSpace GetSpace() => _budget.Space;

    /// <inheritdoc/>
    public FileIdentity? Identify(string path) => null;

    /// <inheritdoc/>
    public bool ReplacesInTwoSteps => false;

    private void RequirePower(string path)
    {
        if (_isOff)
            throw new DiskException(DiskFailure.Io, path, "the memory disk is powered off");
    }

    private static DiskException AccessError(string path, string reason) => new(DiskFailure.Access, path, reason);

    private static string[] Children(IEnumerable<string> paths, string directory) =>
        [
            .. paths
                .Where(path => path.Length > 0 && DiskPath.DirectoryOf(path) == directory)
                .Select(DiskPath.NameOf)
                .Order(StringComparer.Ordinal),
        ];

    private void RequireParent(string path)
    {
        if (!_directories.Contains(DiskPath.DirectoryOf(path)))
            throw AccessError(path, "no such folder");
    }

    private void RenameFile(string from, string to)
    {
        if (_directories.Contains(to))
            throw AccessError(to, "is a folder");
        if (!_files.TryGetValue(from, out var file))
            throw AccessError(from, "no such file or folder");
        if (from == to)
            return;
        _files.Remove(from);
        if (_files.Remove(to, out var replaced))
            replaced.ReleaseReference();
        _files.Add(to, file);
    }

    private void RenameDirectory(string from, string to)
    {
        var prefix = from + "/";
        if (_files.ContainsKey(to) || _directories.Contains(to))
            throw AccessError(to, "already exists");
        if (to.StartsWith(prefix, StringComparison.Ordinal))
            throw AccessError(to, "lies inside the folder to be renamed");
        foreach (var name in _directories.Where(name => IsWithin(name, from, prefix)).ToArray())
        {
            _directories.Remove(name);
            _directories.Add(to + name[from.Length..]);
        }

        foreach (var name in _files.Keys.Where(name => IsWithin(name, from, prefix)).ToArray())
        {
            _files.Remove(name, out var file);
            // file is not null: its name was taken from the keys of _files.
            _files.Add(to + name[from.Length..], file!);
        }
    }

    private static bool IsWithin(string name, string directory, string prefix) =>
        name == directory || name.StartsWith(prefix, StringComparison.Ordinal);

    private sealed class HeldLock(MemoryDisk disk, string path) : IDisposable
    {
        private bool _released;

        public void Dispose()
        {
            lock (disk._gate)
            {
                if (_released)
                    return;
                _released = true;
                disk._locks.Remove(path);
            }
        }
    }
}
