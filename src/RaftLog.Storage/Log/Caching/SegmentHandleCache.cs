using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Caching;

/// <summary>
/// A disk that keeps a bounded number of segment files open. It closes one that was not used recently (the CLOCK
/// policy, in which a use takes no lock), and reopens it by name on its next use. Other files pass through.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The capacity is exceeded only by files with a call in progress, and by files that were renamed or deleted while
/// open. Those cannot be reopened by name, so they stay open until they are disposed.
/// </remarks>
/// <param name="disk">The underlying disk.</param>
/// <param name="capacity">The number of file descriptors for segments.</param>
public sealed class SegmentHandleCache(IDisk disk, int capacity) : IDisk
{
    /// <summary>
    /// The maximum number of idle files that an eviction examines to find a file that can be closed without an fsync.
    /// </summary>
    private const int CandidatesMax = 16;

    /// <summary>After EMFILE, the capacity grows back by one file per this many evictions.</summary>
    private const int EvictionsPerRegainedFile = 64;

    // This lock is never held during I/O, or while acquiring a file's lock.
    private readonly Lock _gate = new();
    private readonly LinkedList<CachedSegmentFile> _open = [];
    private readonly Dictionary<string, List<CachedSegmentFile>> _byTopFolder = new(StringComparer.Ordinal);
    private readonly List<string> _changingPaths = [];
    private long _evictions;
    private int _withheld;

    /// <summary>The number of segment files that have a descriptor.</summary>
    public int OpenCount
    {
        get
        {
            lock (_gate)
                return _open.Count;
        }
    }

    /// <summary>The number of times that a file was closed to stay within the capacity.</summary>
    public long Evictions => Interlocked.Read(ref _evictions);

    /// <inheritdoc/>
    public bool ReplacesInTwoSteps => disk.ReplacesInTwoSteps;

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        try
        {
            // The scrub opens one file at a time, which must not evict the files that clients use.
            var isSegment = DiskPath.Check(path).EndsWith(SegmentNames.LogSuffix, StringComparison.Ordinal);
            if (!isSegment || mode == DiskOpenMode.ReadDirect)
                return disk.Open(path, mode);
            var file = new CachedSegmentFile(this, disk, path, isWritable: mode != DiskOpenMode.Read);
            file.Open(mode);
            return file;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Resources)
        {
            Shrink();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Rename(string from, string to) => Change(from, () => Change(to, () => disk.Rename(from, to)));

    /// <inheritdoc/>
    public void DeleteFile(string path) => Change(path, () => disk.DeleteFile(path));

    /// <inheritdoc/>
    public void DeleteDirectory(string directory) => Change(directory, () => disk.DeleteDirectory(directory));

    /// <inheritdoc/>
    public bool FileExists(string path) => disk.FileExists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => disk.ListDirectories(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => disk.SyncDirectory(directory);

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => disk.TryLock(path);

    /// <inheritdoc/>
    public DiskSpace GetSpace() => disk.GetSpace();

    /// <inheritdoc/>
    public FileIdentity? Identify(string path) => disk.Identify(path);

    /// <returns>True when the file is being renamed or deleted, so that it has to stay open.</returns>
    internal bool Register(CachedSegmentFile file)
    {
        var folder = TopFolder(file.Path);
        lock (_gate)
        {
            if (!_byTopFolder.TryGetValue(folder, out var files))
                _byTopFolder[folder] = files = [];
            files.Add(file);
            return _changingPaths.Exists(path => Covers(path, file));
        }
    }

    internal void Unregister(CachedSegmentFile file)
    {
        var folder = TopFolder(file.Path);
        lock (_gate)
        {
            var files = _byTopFolder[folder];
            files.Remove(file);
            if (files.Count == 0)
                _byTopFolder.Remove(folder);
        }
    }

    internal void MarkOpen(CachedSegmentFile file)
    {
        lock (_gate)
        {
            file.Node.List?.Remove(file.Node);
            _open.AddLast(file.Node);
        }
    }

    internal void MarkClosed(CachedSegmentFile file)
    {
        lock (_gate)
            file.Node.List?.Remove(file.Node);
    }

    /// <summary>Closes files until the capacity is met. The caller holds no file's lock.</summary>
    internal void EvictExcess()
    {
        while (TakeVictim() is { } victim)
        {
            if (!victim.TryEvict() || Interlocked.Increment(ref _evictions) % EvictionsPerRegainedFile != 0)
                continue;
            lock (_gate)
                _withheld = Math.Max(0, _withheld - 1);
        }
    }

    /// <summary>
    /// Gives up half of the descriptors, because the process has run out of them. The caller holds no file's lock.
    /// </summary>
    internal void Shrink()
    {
        lock (_gate)
            _withheld = Math.Max(0, capacity - Math.Max(1, _open.Count / 2));
        EvictExcess();
    }

    private CachedSegmentFile? TakeVictim()
    {
        lock (_gate)
        {
            if (_open.Count <= capacity - _withheld)
                return null;
            for (var left = _open.Count; left > 0 && _open.First is { Value.WasUsed: true } first; left--)
            {
                first.Value.WasUsed = false;
                _open.RemoveFirst();
                _open.AddLast(first);
            }

            var idle = _open.Where(static file => !file.IsInUse).Take(CandidatesMax).ToList();
            var victim = idle.Find(static file => !file.IsDirty && !file.WasUsed) ?? idle.FirstOrDefault();
            if (victim is not null)
                _open.Remove(victim.Node);
            return victim;
        }
    }

    /// <summary>Pins the files at or below <paramref name="path"/>, and then renames or deletes that path.</summary>
    private void Change(string path, Action change)
    {
        List<CachedSegmentFile> affected;
        lock (_gate)
        {
            affected = _byTopFolder.GetValueOrDefault(TopFolder(path))?.FindAll(file => Covers(path, file)) ?? [];
            _changingPaths.Add(path);
        }

        try
        {
            foreach (var file in affected)
                file.Pin();
            change();
        }
        finally
        {
            lock (_gate)
                _changingPaths.Remove(path);
        }
    }

    private static string TopFolder(string path) => path.IndexOf('/') is >= 0 and var slash ? path[..slash] : path;

    private static bool Covers(string path, CachedSegmentFile file) =>
        file.Path.StartsWith(path, StringComparison.Ordinal)
        && (file.Path.Length == path.Length || file.Path[path.Length] == '/');
}
