using RaftLog.Storage.Disks;

namespace RaftLog.Simulation;

/// <summary>
/// An in-memory disk that tracks synced and unsynced data separately, and supports fault injection. Deterministic for a
/// given seed and sequence of calls.
/// </summary>
/// <remarks>
/// A power cut may drop or tear any 512-byte sector not covered by <see cref="IDiskFile.SyncData"/>, regardless of
/// write order. It may leave a file at any length that it had, or grew through, since its last sync. It may undo any
/// creation, rename or deletion not covered by <see cref="SyncDirectory"/>, although renames are atomic and changes to
/// one name stay in order. Synced data is never lost. One lock serializes all calls.
/// </remarks>
public sealed class SimulatedDisk : IDisk
{
    private static readonly DiskSpace Roomy = new(1L << 40, 1L << 40);

    private readonly Lock _gate = new();
    private readonly DeterministicRandom _random;
    private readonly List<ActiveFault> _faults = [];
    private readonly HashSet<string> _locks = new(StringComparer.Ordinal);
    private readonly SimulatedTree _tree;
    private int _incarnation;
    private ulong _filesMade;
    private long _madeAt;

    public SimulatedDisk(ulong seed)
        : this(new DeterministicRandom(seed), new SimulatedTree()) { }

    private SimulatedDisk(DeterministicRandom random, SimulatedTree tree) => (_random, _tree) = (random, tree);

    /// <summary>Counts of the faults injected so far.</summary>
    public FaultCounters Counters { get; private set; } = new();

    /// <summary>
    /// The limit on the total file size, or null for none. Lower it to fill the disk, and raise it to free space.
    /// </summary>
    public long? CapacityBytes { get; set; }

    /// <summary>The space that other programs use on the volume.</summary>
    public long ForeignBytes { get; set; }

    /// <summary>The limit on the number of files, or null for none. Folders take no inode.</summary>
    public long? CapacityInodes { get; set; }

    /// <summary>The files that other programs have on the volume.</summary>
    public long ForeignInodes { get; set; }

    /// <summary>True to report zero free and total bytes, as ramfs does.</summary>
    public bool ReportsNoSize { get; init; }

    /// <summary>The total size of all files.</summary>
    public long UsedBytes
    {
        get
        {
            lock (_gate)
                return _tree.Files().Sum(file => file.Current.Length);
        }
    }

    /// <summary>
    /// True while the machine is off. Every operation fails, so code that is still running cannot reach the disk.
    /// </summary>
    public bool IsDown { get; set; }

    /// <summary>
    /// Called with the path before each modifying operation. Calling <see cref="Clone"/> there captures the state
    /// before the change.
    /// </summary>
    public Action<DiskOperation, string>? BeforeChange { get; set; }

    /// <summary>
    /// Called before a buffered write or an fsync. It may block without holding up other threads' calls.
    /// </summary>
    public Action<DiskOperation, string>? BeforeFileCall { get; set; }

    /// <summary>Adds a fault rule. Rules are evaluated in the order they were added.</summary>
    public void Inject(SimulatedFault fault)
    {
        lock (_gate)
            _faults.Add(new ActiveFault(fault));
    }

    /// <summary>Drops all rules.</summary>
    public void HealFaults()
    {
        lock (_gate)
            _faults.Clear();
    }

    /// <summary>Simulates a machine or process crash. Invalidates all open files and locks.</summary>
    public void Crash(CrashMode mode)
    {
        lock (_gate)
        {
            switch (mode)
            {
                case CrashMode.KeepingAll:
                    GoDown();
                    break;
                case CrashMode.LosingAllUnsynced:
                    LosePower(new UniformChoice(keep: false));
                    break;
                case CrashMode.Random:
                    LosePower(new RandomChoice(_random));
                    break;
                default:
                    throw new ArgumentOutOfRangeException(nameof(mode));
            }
        }
    }

    /// <summary>
    /// Enumerates the states that a power cut could leave now: all of them if there are at most
    /// <paramref name="statesMax"/>, otherwise the two extremes and a random sample. Each is a separate disk without
    /// fault rules.
    /// </summary>
    public IEnumerable<SimulatedDisk> EnumerateCrashStates(int statesMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(statesMax, 2);
        var counting = new CountingChoice();
        Crashed(counting);
        if (counting.States <= statesMax)
        {
            var choice = new ExhaustiveChoice();
            do yield return Crashed(choice);
            while (choice.Advance());
            yield break;
        }

        yield return Crashed(new UniformChoice(keep: false));
        yield return Crashed(new UniformChoice(keep: true));
        DeterministicRandom random;
        lock (_gate)
            random = _random.Fork();
        for (var i = 2; i < statesMax; i++)
            yield return Crashed(new RandomChoice(random));
    }

    /// <summary>
    /// Takes a snapshot that is indistinguishable from the original disk. Includes unsynced changes, but not open
    /// files, locks, fault rules or the hook.
    /// </summary>
    public SimulatedDisk Clone()
    {
        lock (_gate)
        {
            return new SimulatedDisk(_random.Clone(), _tree.Clone())
            {
                CapacityBytes = CapacityBytes,
                ForeignBytes = ForeignBytes,
                CapacityInodes = CapacityInodes,
                ForeignInodes = ForeignInodes,
                Counters = Counters.Clone(),
                _filesMade = _filesMade,
                _madeAt = _madeAt,
            };
        }
    }

    /// <summary>
    /// Like <see cref="Clone"/>, but simulates a file-level backup: each file gets a new identity, with a later
    /// creation time.
    /// </summary>
    public SimulatedDisk Copy()
    {
        var copy = Clone();
        copy._madeAt++;
        return copy;
    }

    /// <summary>Flips bit <paramref name="bit"/> (0 to 7) of a byte, on the medium and in the page cache.</summary>
    public void FlipBit(string path, long position, int bit)
    {
        lock (_gate)
        {
            RequireFile(path).Corrupt(position, old => (byte)(old ^ (1 << bit)));
            Counters.FlippedBits++;
        }
    }

    /// <summary>
    /// Zeroes the 512-byte sector of number <paramref name="sector"/>, on the medium and in the page cache.
    /// </summary>
    public void ZeroSector(string path, long sector)
    {
        lock (_gate)
        {
            var file = RequireFile(path);
            for (var i = 0; i < SimulatedFile.SectorBytes; i++)
                file.Corrupt((sector * SimulatedFile.SectorBytes) + i, _ => 0);
            Counters.ZeroedSectors++;
        }
    }

    /// <summary>
    /// Makes the 512-byte sector number <paramref name="sector"/> unreadable until it is written again.
    /// </summary>
    public void LoseSector(string path, long sector)
    {
        lock (_gate)
        {
            RequireFile(path).BadSectors.Add(sector);
            Counters.UnreadableSectors++;
        }
    }

    /// <summary>
    /// Makes all unreadable sectors readable again, with their old data. Returns false if there were none.
    /// </summary>
    public bool ReturnSectors()
    {
        lock (_gate)
        {
            var unreadable = _tree.Files().Where(static file => file.BadSectors.Count > 0).ToList();
            foreach (var file in unreadable)
                file.BadSectors.Clear();
            return unreadable.Count > 0;
        }
    }

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        DiskPath.Check(path);
        lock (_gate)
        {
            Strike(DiskOperation.Open, path);
            var node = _tree.Find(path);
            if (node is SimulatedDirectory)
                throw Refused(path, "is a folder");
            if (node is not null && mode == DiskOpenMode.CreateNew)
                throw Refused(path, "already exists");
            if (node is null)
            {
                if (mode is not (DiskOpenMode.CreateNew or DiskOpenMode.OpenOrCreate))
                    throw Refused(path, "no such file");
                _tree.ParentOf(path);
                BeforeChange?.Invoke(DiskOperation.Open, path);
                if (CountInodes()?.Free == 0)
                    throw new DiskException(DiskFailure.Full, path, "no inode left on the simulated disk");
                _tree.Link(path, node = new SimulatedFile { Number = ++_filesMade });
            }

            return new SimulatedDiskFile(
                this,
                (SimulatedFile)node,
                path,
                mode is not (DiskOpenMode.Read or DiskOpenMode.ReadDirect),
                _incarnation
            );
        }
    }

    /// <summary>A folder in which listing and looking up files fail, as with EACCES.</summary>
    public string? DeniedDirectory { get; set; }

    /// <inheritdoc/>
    public bool FileExists(string path)
    {
        DiskPath.Check(path);
        if (DiskPath.DirectoryOf(path) == DeniedDirectory)
            throw Refused(path, "permission denied");
        lock (_gate)
            return _tree.Find(path) is SimulatedFile;
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) =>
        directory == DeniedDirectory ? throw Refused(directory, "permission denied") : Names<SimulatedFile>(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => Names<SimulatedDirectory>(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
        {
            if (directory.Length == 0 || _tree.Find(directory) is SimulatedDirectory)
                return;
            if (_tree.Find(directory) is not null)
                throw Refused(directory, "is a file");
            CreateDirectory(DiskPath.DirectoryOf(directory));
            Begin(DiskOperation.CreateDirectory, directory);
            _tree.Link(directory, new SimulatedDirectory());
        }
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        DiskPath.Check(from);
        DiskPath.Check(to);
        lock (_gate)
        {
            Begin(DiskOperation.Rename, from);
            _tree.Rename(from, to);
        }
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        DiskPath.Check(path);
        lock (_gate)
        {
            if (_tree.Find(path) is not SimulatedFile)
                return;
            Begin(DiskOperation.Delete, path);
            _tree.Unlink(path);
        }
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string directory)
    {
        DiskPath.Check(directory);
        lock (_gate)
        {
            if (_tree.Find(directory) is not SimulatedDirectory)
                return;
            Begin(DiskOperation.Delete, directory);
            _tree.DeleteDirectory(directory);
        }
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
        {
            if (_tree.Find(directory) is not SimulatedDirectory node)
                throw Refused(directory, "no such folder");
            Begin(DiskOperation.SyncDirectory, directory);
            _tree.Sync(node);
        }
    }

    /// <inheritdoc/>
    public IDisposable? TryLock(string path)
    {
        using (Open(path, DiskOpenMode.OpenOrCreate)) { }

        lock (_gate)
            return _locks.Add(path) ? new HeldLock(this, path, _incarnation) : null;
    }

    /// <inheritdoc/>
    public FileIdentity? Identify(string path)
    {
        DiskPath.Check(path);
        lock (_gate)
            return _tree.Find(path) is SimulatedFile file ? new FileIdentity(file.Number, _madeAt) : null;
    }

    /// <inheritdoc/>
    public bool ReplacesInTwoSteps => false;

    /// <inheritdoc/>
    public DiskSpace GetSpace() =>
        ReportsNoSize ? default
        : CapacityBytes is { } capacity
            ? new(Math.Max(0, capacity - ForeignBytes - UsedBytes), capacity) { Inodes = CountInodes() }
        : Roomy;

    internal int Read(SimulatedDiskFile handle, Span<byte> buffer, long position)
    {
        lock (_gate)
        {
            RequireAlive(handle);
            Strike(DiskOperation.Read, handle.Path);
            if (!handle.File.IsReadable(position, buffer.Length))
                throw new DiskException(DiskFailure.Io, handle.Path, "a sector cannot be read");
            var bytes = handle.File.Current.Read(buffer, position);
            Counters.BytesRead += bytes;
            return bytes;
        }
    }

    internal void Write(SimulatedDiskFile handle, ReadOnlySpan<byte> bytes, long position)
    {
        lock (_gate)
        {
            RequireAlive(handle);
            Begin(DiskOperation.Write, handle.Path);
            var room = RoomFor(handle, position + bytes.Length);
            var fits = (int)Math.Clamp(room - position, 0, bytes.Length);
            handle.File.Write(bytes[..fits], position);
            if (fits < bytes.Length)
                throw Full(handle);
        }
    }

    /// <summary>
    /// Follows the rules of <c>DirectWriter</c>. A write that ends at a block boundary transfers whole blocks, so it
    /// also rewrites the start of its first block. Any other write is buffered. Neither is durable before a sync.
    /// </summary>
    internal void WriteDirect(SimulatedDiskFile handle, byte[] bytes, long position)
    {
        lock (_gate)
        {
            var prefix = new byte[position % IDiskFile.BlockBytes];
            var start = position - prefix.Length;
            var isDirect =
                bytes.Length > 0
                && IDiskFile.BytesToBlockEnd(position + bytes.Length) == 0
                && handle.File.Current.Read(prefix, start) == prefix.Length;
            if (isDirect)
                Write(handle, [.. prefix, .. bytes], start);
            else
                Write(handle, bytes, position);
        }
    }

    internal void SetLength(SimulatedDiskFile handle, long length)
    {
        lock (_gate)
        {
            RequireAlive(handle);
            Begin(DiskOperation.SetLength, handle.Path);
            if (RoomFor(handle, length) < length)
                throw Full(handle);
            handle.File.SetLength(length);
        }
    }

    internal void SyncData(SimulatedDiskFile handle)
    {
        lock (_gate)
        {
            RequireAlive(handle);
            BeforeChange?.Invoke(DiskOperation.SyncData, handle.Path);
            switch (Struck(DiskOperation.SyncData, handle.Path))
            {
                case null:
                    handle.File.Sync();
                    return;
                case { Lies: true }:
                    Counters.LyingSyncs++;
                    return;
                case var fault:
                    Counters.FailedSyncs++;
                    handle.File.FailSync(new RandomChoice(_random), Counters);
                    throw new DiskException(fault.Failure, handle.Path, "injected fault: the sync failed");
            }
        }
    }

    internal long LengthOf(SimulatedDiskFile handle)
    {
        lock (_gate)
        {
            RequireAlive(handle);
            return handle.File.Current.Length;
        }
    }

    private static DiskException Refused(string path, string why) => new(DiskFailure.Access, path, why);

    private (long Free, long Total)? CountInodes()
    {
        lock (_gate)
            return CapacityInodes is { } total
                ? (Math.Max(0, total - ForeignInodes - _tree.Files().Count()), total)
                : null;
    }

    private SimulatedDisk Crashed(CrashChoice choice)
    {
        var copy = Clone();
        copy.LosePower(choice);
        return copy;
    }

    private void LosePower(CrashChoice choice)
    {
        _tree.LosePower(choice, Counters);
        GoDown();
    }

    private void GoDown()
    {
        _incarnation++;
        _locks.Clear();
        Counters.Crashes++;
    }

    private void RequireAlive(SimulatedDiskFile handle)
    {
        ObjectDisposedException.ThrowIf(handle.IsDisposed, handle);
        if (handle.Incarnation != _incarnation)
            throw new DiskException(DiskFailure.Io, handle.Path, "opened before the crash");
    }

    private SimulatedFile RequireFile(string path) =>
        _tree.Find(DiskPath.Check(path)) as SimulatedFile ?? throw Refused(path, "no such file");

    private string[] Names<TNode>(string directory)
    {
        DiskPath.CheckDirectory(directory);
        lock (_gate)
        {
            if (_tree.Find(directory) is not SimulatedDirectory node)
                return [];
            return [.. node.Entries.Where(entry => entry.Value is TNode).Select(entry => entry.Key)];
        }
    }

    private void Begin(DiskOperation operation, string path)
    {
        BeforeChange?.Invoke(operation, path);
        Strike(operation, path);
    }

    private void Strike(DiskOperation operation, string path)
    {
        if (Struck(operation, path) is not { } fault)
            return;
        Counters.FailedOperations++;
        if (operation == DiskOperation.Read)
            Counters.FailedReads++;
        throw new DiskException(fault.Failure, path, $"injected fault: {operation} failed");
    }

    private SimulatedFault? Struck(DiskOperation operation, string path)
    {
        if (IsDown)
            throw new DiskException(DiskFailure.Io, path, "the machine is off");
        foreach (var fault in _faults)
        {
            if (fault.Strikes(operation, path, _random))
                return fault.Rule;
        }

        return null;
    }

    /// <summary>Returns the length that the file may grow to, which is at least its current length.</summary>
    private long RoomFor(SimulatedDiskFile handle, long wanted)
    {
        var length = handle.File.Current.Length;
        if (CapacityBytes is not { } capacity || wanted <= length)
            return long.MaxValue;
        return length + Math.Max(0, capacity - ForeignBytes - UsedBytes);
    }

    private DiskException Full(SimulatedDiskFile handle)
    {
        Counters.FullWrites++;
        return new DiskException(DiskFailure.Full, handle.Path, "no space left on the simulated disk");
    }

    private sealed class ActiveFault(SimulatedFault rule)
    {
        private int _skip = rule.Skip;
        private int _times = rule.Times;

        public SimulatedFault Rule => rule;

        public bool Strikes(DiskOperation operation, string path, DeterministicRandom random)
        {
            if (operation != rule.Operation || !path.Contains(rule.PathContains, StringComparison.Ordinal))
                return false;
            if (
                _times == 0
                || rule.IsArmed?.Invoke() == false
                || !(rule.Probability >= 1 || random.Chance(rule.Probability))
            )
                return false;
            if (_skip-- > 0)
                return false;
            _skip = 0;
            if (_times != int.MaxValue)
                _times--;
            return true;
        }
    }

    private sealed class HeldLock(SimulatedDisk disk, string path, int incarnation) : IDisposable
    {
        private bool _released;

        public void Dispose()
        {
            lock (disk._gate)
            {
                if (!_released && disk._incarnation == incarnation)
                    disk._locks.Remove(path);
                _released = true;
            }
        }
    }
}
