using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// <c>age.json</c>: tells a data directory that went back in time, and with it forgot votes and acknowledged records. Its age is a number that
/// grows with every start, and each broker remembers the highest one it has heard of every other. The file also says which file it is: in a copy
/// that is not true.
/// </summary>
/// <remarks>Thread-safe. Writes block; while one is under way, others wait until theirs is durable too.</remarks>
public sealed class DirectoryAge
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "age.json";

    /// <summary>Directories that no broker has any more are remembered too; beyond this, those that were heard longest ago are forgotten.</summary>
    private const int PeersMax = 1000;

    private readonly Lock _gate = new();
    private readonly IDisk _disk;
    private readonly List<PeerAge> _peers = [];
    private long _current;

    private DirectoryAge(IDisk disk) => _disk = disk;

    /// <summary>This directory's age; 0 before its first <see cref="Grow"/>.</summary>
    public long Current => Interlocked.Read(ref _current);

    /// <summary>Why this directory may be an older state of itself, as far as it can tell alone; null when nothing says so.</summary>
    public string? Doubt { get; private set; }

    /// <summary>
    /// True when this directory went back in time, and may have forgotten replicas altogether: one that is not on record need not be new. Until
    /// <see cref="Settle"/>.
    /// </summary>
    public bool IsForgetful { get; private set; }

    /// <summary>False when this file system does not say when a file was made, so that a copy looks like the original.</summary>
    public bool CanTellCopies { get; private set; } = true;

    /// <summary>Reads the file. One that was never written, as in the directory of an earlier release, casts no doubt.</summary>
    public static DirectoryAge Load(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var age = new DirectoryAge(disk);
        try
        {
            AtomicFile.FinishReplacing(disk, Path, temporary =>
                AtomicFile.TryRead(disk, temporary, int.MaxValue) is { } next && AgeFile.TryDecode(next, out _) is not null);
            if (AtomicFile.TryRead(disk, Path, int.MaxValue) is { } content) age.Take(content, disk.Identify(Path));
        }
        catch (DiskException e)
        {
            age.Doubt = $"its file {Path} cannot be read ({e.Message})";
        }

        return age;
    }

    /// <summary>
    /// One more start, or more time that has passed; durable on return, except on a disk that is full. There is no doubt afterwards: what follows from it
    /// has to be on record before.
    /// </summary>
    /// <param name="above">At least one more than this, which is what somebody remembers.</param>
    /// <param name="wentBack">True when that is how the directory was found to have gone back in time.</param>
    /// <param name="mayWait">True when a full disk leaves the age as it was: nobody must hear of one that the next start does not find.</param>
    /// <returns>The age from here on.</returns>
    /// <exception cref="DiskException">The disk refuses to write.</exception>
    public long Grow(long above = 0, bool wentBack = false, bool mayWait = false)
    {
        lock (_gate)
        {
            IsForgetful |= wentBack || Doubt is not null;
            var next = Math.Max(_current, above) + 1;
            try
            {
                Write(next);
            }
            catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
            {
                // A broker starts on a full disk. At worst a peer remembers more than this file says: then replicas are checked in vain.
                if (mayWait) next = _current;
            }

            // Handshakes read it without the lock, so it is published only now.
            Interlocked.Exchange(ref _current, next);
            Doubt = null;
            return _current;
        }
    }

    /// <summary>Every replica that this broker had is on record again: what comes from here on is new.</summary>
    /// <exception cref="DiskException">The disk refuses to write; the next start has to settle it.</exception>
    public void Settle()
    {
        lock (_gate)
        {
            if (!IsForgetful) return;
            IsForgetful = false;
            Write(_current);
        }
    }

    /// <summary>The highest age that was heard from a directory in another start of its broker than this one; 0 for none.</summary>
    /// <param name="nodeUuid">The directory.</param>
    /// <param name="incarnation">The start.</param>
    public long HighestBefore(Guid nodeUuid, Guid incarnation)
    {
        lock (_gate)
        {
            return _peers.Find(p => p.NodeUuid == nodeUuid) is not { } known ? 0 : known.Incarnation == incarnation ? known.Before : known.Age;
        }
    }

    /// <summary>
    /// Remembers the age of a peer's directory; durable on return, unless the disk refuses to write: then until this process ends. A lower one than
    /// before changes nothing.
    /// </summary>
    public void Remember(Guid nodeUuid, Guid incarnation, long age)
    {
        lock (_gate)
        {
            var known = _peers.Find(p => p.NodeUuid == nodeUuid);
            if (known is not null && known.Age >= age) return;
            if (known is not null) _peers.Remove(known);
            else if (_peers.Count == PeersMax) _peers.RemoveAt(0);
            _peers.Add(new PeerAge
            {
                NodeUuid = nodeUuid,
                Incarnation = incarnation,
                Age = age,
                Before = known is null ? 0 : known.Incarnation == incarnation ? known.Before : known.Age,
            });
            try
            {
                Write(_current);
            }
            catch (DiskException)
            {
                // No reason to cut the peer off; what else this disk refuses is told by those who need it.
            }
        }
    }

    private void Take(byte[] content, FileIdentity? actual)
    {
        if (AgeFile.TryDecode(content, out var problem) is not { } file)
        {
            Doubt = $"its file {Path} is damaged ({problem})";
            return;
        }

        (_current, IsForgetful) = (file.Age, file.IsForgetful);
        _peers.AddRange(file.Peers);
        CanTellCopies = actual is not null;
        if (actual is { } identity && file.Identity is { } written && written != identity)
            Doubt = $"its file {Path} is not the one that the broker wrote, but a copy";
    }

    private void Write(long generation) => AtomicFile.Write(_disk, Path, generation, (next, identity) => Encode(next, identity));

    private byte[] Encode(long generation, FileIdentity? identity)
    {
        CanTellCopies = identity is not null;
        return new AgeFile { Age = generation, IsForgetful = IsForgetful, Inode = identity?.Inode, BornAt = identity?.BornAt, Peers = [.. _peers] }.Encode();
    }
}
