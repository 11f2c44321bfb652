using RaftLog.Storage.Disks;

namespace RaftLog.Simulation;

/// <summary>
/// Simulates power loss on real files. After <see cref="Cut"/>, the files hold only the synced data and optionally an
/// arbitrary part of the unsynced data. kill -9 cannot test this, because the page cache survives.
/// </summary>
/// <remarks>
/// Writes go to the real files. An undo log records overwritten and truncated bytes, and created, renamed and deleted
/// files. Deleted and replaced files move to a "shelter" directory next to the root. <see cref="IDiskFile.SyncData"/>
/// and <see cref="SyncDirectory"/> drop exactly the undo records of the changes that they made durable. A rename is
/// durable once either directory is synced. Files that exist at construction count as synced. Thread-safe.
/// </remarks>
public sealed class PowerCutDisk : IDisk, IDisposable
{
    private readonly PosixDisk _disk;
    private readonly string _shelter;
    private readonly ReaderWriterLockSlim _power = new();
    private readonly Lock _names = new();
    private readonly Dictionary<string, PowerCutFile> _files = new(StringComparer.Ordinal);
    private readonly List<NameChange> _changes = [];
    private readonly Func<string, int, bool>? _liesAbout;
    private int _sheltered;
    private long _lastChange;

    /// <summary>Opens a directory, and empties its shelter, a sibling with the suffix <c>.powercut</c>.</summary>
    /// <param name="root">The folder of the files.</param>
    /// <param name="liesAbout">
    /// Selects fsyncs that report success but do nothing, by path and by the handle's fsync count. Used to prove that a
    /// test detects a missing fsync.
    /// </param>
    public PowerCutDisk(string root, Func<string, int, bool>? liesAbout = null)
    {
        _liesAbout = liesAbout;
        _disk = new PosixDisk(root);
        _shelter = _disk.Root + ".powercut";
        if (Directory.Exists(_shelter))
            Directory.Delete(_shelter, recursive: true);
        Directory.CreateDirectory(_shelter);
    }

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode) =>
        Powered(() =>
        {
            lock (_names)
            {
                var isNew = mode is DiskOpenMode.CreateNew or DiskOpenMode.OpenOrCreate && !_disk.FileExists(path);
                var file = _disk.Open(path, mode);
                if (isNew)
                    _changes.Add(new NameChange(++_lastChange, DiskPath.DirectoryOf(path), null, path, null, null));
                if (!_files.TryGetValue(path, out var tracked))
                    _files[path] = tracked = new PowerCutFile(FullPath(path));
                return new Handle(this, file, tracked, path);
            }
        });

    /// <inheritdoc/>
    public bool FileExists(string path) => _disk.FileExists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => _disk.ListFiles(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => _disk.ListDirectories(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string directory) =>
        Powered(() =>
        {
            lock (_names)
            {
                var parts = DiskPath.CheckDirectory(directory).Split('/');
                for (var i = 1; i <= parts.Length; i++)
                {
                    var part = string.Join('/', parts[..i]);
                    if (part.Length == 0 || Directory.Exists(FullPath(part)))
                        continue;
                    _disk.CreateDirectory(part);
                    _changes.Add(new NameChange(++_lastChange, DiskPath.DirectoryOf(part), null, part, null, null));
                }

                return true;
            }
        });

    /// <inheritdoc/>
    public void Rename(string from, string to) =>
        Powered(() =>
        {
            lock (_names)
            {
                var replaced = _disk.FileExists(to) && _disk.FileExists(from) ? Shelter(to) : null;
                _disk.Rename(from, to);
                Move(from, to);
                _changes.Add(
                    new NameChange(
                        ++_lastChange,
                        DiskPath.DirectoryOf(to),
                        DiskPath.DirectoryOf(from),
                        to,
                        from,
                        replaced
                    )
                );
                return true;
            }
        });

    /// <inheritdoc/>
    public void DeleteFile(string path) => Delete(path, File.Exists(FullPath(DiskPath.Check(path))));

    /// <inheritdoc/>
    public void DeleteDirectory(string directory) =>
        Delete(directory, Directory.Exists(FullPath(DiskPath.Check(directory))));

    /// <inheritdoc/>
    public void SyncDirectory(string directory) =>
        Powered(() =>
        {
            long mark;
            lock (_names)
                mark = _lastChange;
            _disk.SyncDirectory(directory);
            lock (_names)
            {
                // Concurrent syncs remove items, so identify earlier changes by sequence number, not by list position.
                for (var i = 0; i < _changes.Count; i++)
                {
                    var change = _changes[i];
                    if (change.Number > mark || (change.Directory != directory && change.OtherDirectory != directory))
                        continue;
                    if (change.Sheltered is { } sheltered)
                        Discard(sheltered);
                    _changes[i] = change with { IsDurable = true };
                }

                _changes.RemoveAll(static c => c.IsDurable);
                return true;
            }
        });

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => _disk.TryLock(path);

    /// <inheritdoc/>
    public DiskSpace GetSpace() => _disk.GetSpace();

    /// <summary>
    /// Cuts the power: calls in progress finish, later calls block forever, and the files revert to a possible crash
    /// state. The caller must then end the process.
    /// </summary>
    /// <param name="keep">
    /// Null discards all unsynced changes. Otherwise it picks the changes that survive: individual 512-byte sectors,
    /// and a prefix of the directory changes.
    /// </param>
    public void Cut(Random? keep)
    {
        _power.EnterWriteLock();
        foreach (var file in _files.Values)
            file.LosePower(keep);
        var kept = keep is null || _changes.Count == 0 ? 0 : keep.Next(_changes.Count + 1);
        for (var i = _changes.Count - 1; i >= kept; i--)
            Undo(_changes[i]);
        Directory.Delete(_shelter, recursive: true);
    }

    /// <summary>
    /// Leaves the files unchanged. Does nothing after a power cut, because the lock stays held and threads wait on it.
    /// </summary>
    public void Dispose()
    {
        if (!_power.IsWriteLockHeld)
            _power.Dispose();
    }

    private string FullPath(string path) => Path.Combine(_disk.Root, path);

    private T Powered<T>(Func<T> action)
    {
        _power.EnterReadLock();
        try
        {
            return action();
        }
        finally
        {
            _power.ExitReadLock();
        }
    }

    private void Delete(string path, bool exists) =>
        Powered(() =>
        {
            if (!exists)
                return true;
            lock (_names)
            {
                var sheltered = Shelter(path);
                _changes.Add(new NameChange(++_lastChange, DiskPath.DirectoryOf(path), null, null, path, sheltered));
                return true;
            }
        });

    /// <summary>Moves a file or directory to the shelter instead of deleting it. Open handles keep working.</summary>
    private string Shelter(string path)
    {
        var shelter = Path.Combine(
            _shelter,
            (++_sheltered).ToString(System.Globalization.CultureInfo.InvariantCulture)
        );
        if (Directory.Exists(FullPath(path)))
            Directory.Move(FullPath(path), shelter);
        else
            File.Move(FullPath(path), shelter);
        foreach (var (name, file) in Below(path))
        {
            _files.Remove(name);
            file.MoveTo(shelter + name[path.Length..]);
            _files[shelter + name[path.Length..]] = file;
        }

        return shelter;
    }

    private void Discard(string sheltered)
    {
        foreach (var (name, _) in Below(sheltered))
            _files.Remove(name);
        if (Directory.Exists(sheltered))
            Directory.Delete(sheltered, recursive: true);
        else
            File.Delete(sheltered);
    }

    private void Move(string from, string to)
    {
        foreach (var (name, file) in Below(from))
        {
            var moved = to + name[from.Length..];
            _files.Remove(name);
            _files[moved] = file;
            file.MoveTo(FullPath(moved));
        }
    }

    private List<KeyValuePair<string, PowerCutFile>> Below(string path) =>
        [
            .. _files.Where(f =>
                f.Key.StartsWith(path, StringComparison.Ordinal)
                && (f.Key.Length == path.Length || f.Key[path.Length] == '/')
            ),
        ];

    private void Undo(NameChange change)
    {
        if (change is { Now: { } now, Before: { } before })
        {
            if (Directory.Exists(FullPath(now)))
                Directory.Move(FullPath(now), FullPath(before));
            else
                File.Move(FullPath(now), FullPath(before));
        }
        else if (change.Now is { } created)
        {
            if (Directory.Exists(FullPath(created)))
                Directory.Delete(FullPath(created), recursive: true);
            else
                File.Delete(FullPath(created));
        }

        if (change.Sheltered is not { } sheltered)
            return;
        // Restore a deleted file to its old path, and a replaced file to the path that was overwritten.
        var place = FullPath(change.Now is null ? change.Before! : change.Now);
        if (Directory.Exists(sheltered))
            Directory.Move(sheltered, place);
        else
            File.Move(sheltered, place);
    }

    /// <summary>
    /// A directory change: a creation (Now is set), a deletion (Before is set) or a rename (both). Any file that it
    /// removed is in the shelter.
    /// </summary>
    private sealed record NameChange(
        long Number,
        string Directory,
        string? OtherDirectory,
        string? Now,
        string? Before,
        string? Sheltered
    )
    {
        public bool IsDurable { get; init; }
    }

    private sealed class Handle(PowerCutDisk disk, IDiskFile file, PowerCutFile tracked, string path) : IDiskFile
    {
        private int _syncs;

        public long Length => file.Length;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk._power.EnterReadLock();
            try
            {
                lock (tracked)
                {
                    tracked.BeforeWrite(file, position, bytes.Length);
                    file.Write(bytes, position);
                }
            }
            finally
            {
                disk._power.ExitReadLock();
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) =>
            disk.Powered(() =>
            {
                lock (tracked)
                {
                    tracked.BeforeWrite(file, position, pieces.Sum(static p => (long)p.Length));
                    file.Write(pieces, position);
                    return true;
                }
            });

        public void SetLength(long length) =>
            disk.Powered(() =>
            {
                lock (tracked)
                {
                    tracked.BeforeResize(file, length);
                    file.SetLength(length);
                    return true;
                }
            });

        public void SyncData() =>
            disk.Powered(() =>
            {
                if (disk._liesAbout?.Invoke(path, _syncs++) == true)
                    return true;
                long mark;
                lock (tracked)
                    mark = tracked.Mark;
                file.SyncData();
                lock (tracked)
                    tracked.Forget(mark);
                return true;
            });

        public void Dispose() => file.Dispose();
    }
}
