using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Maintains <c>age.json</c>, which detects a data directory that was rolled back and has lost votes and acknowledged
/// records. The directory's generation ("age") increases with every startup, and each broker records the highest
/// generation seen from every peer. The file also stores its own inode and birth time, which do not match in a copy.
/// </summary>
/// <remarks>Thread-safe. Reads never block. Writes are serialised, and each blocks until it is durable.</remarks>
public sealed class DirectoryGeneration
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "age.json";

    /// <summary>
    /// Limits the recorded peer directories, including those no longer in use. The least recently updated record is
    /// dropped first.
    /// </summary>
    private const int PeersMax = 1000;

    private readonly IoLock _gate = new();
    private readonly IDisk _disk;
    private readonly DiskReserve? _reserve;
    private volatile PeerGeneration[] _peers = [];
    private long _current;

    private DirectoryGeneration(IDisk disk, DiskReserve? reserve) => (_disk, _reserve) = (disk, reserve);

    /// <summary>This directory's generation; 0 before the first <see cref="Increment"/>.</summary>
    public long Current => Interlocked.Read(ref _current);

    /// <summary>Local evidence that this directory may have been rolled back; null if there is none.</summary>
    public string? RollbackEvidence { get; private set; }

    /// <summary>
    /// True if the data directory may have been rolled back, for example by a restore from backup. Cleared by
    /// <see cref="ClearRollback"/>. Whole replicas may have been lost, so a replica that is missing from the state
    /// journal is not necessarily new.
    /// </summary>
    public bool MayHaveLostReplicas { get; private set; }

    /// <summary>False if the file system does not report birth times, so a copy cannot be detected.</summary>
    public bool CanDetectCopies { get; private set; } = true;

    /// <summary>
    /// Reads the file. A missing file, as in a directory from an earlier release, does not indicate a rollback.
    /// </summary>
    /// <exception cref="DiskException">A read error.</exception>
    public static DirectoryGeneration Load(DataDirectory directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        return Load(directory.Disk, directory.Reserve);
    }

    /// <summary>Like the other overload, for a directory without a <see cref="DiskReserve"/>.</summary>
    public static DirectoryGeneration Load(IDisk disk) => Load(disk, reserve: null);

    private static DirectoryGeneration Load(IDisk disk, DiskReserve? reserve)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var generation = new DirectoryGeneration(disk, reserve);
        AtomicFile.FinishReplacing(disk, Path, temporary =>
            AtomicFile.TryRead(disk, temporary, int.MaxValue) is { } next
            && GenerationFile.TryDecode(next, out _) is not null
        );
        if (AtomicFile.TryRead(disk, Path, int.MaxValue) is { } content)
            generation.LoadContent(content, disk.Identify(Path));
        return generation;
    }

    /// <summary>
    /// Increments the generation, at startup or periodically. Durable on return, unless the disk is full. Clears
    /// <c>RollbackEvidence</c>, so the caller must first persist the consequences of a suspected rollback.
    /// </summary>
    /// <param name="above">A generation that a peer has recorded, which the new generation must exceed.</param>
    /// <param name="wasRolledBack">True if the peer's record revealed a rollback.</param>
    /// <param name="mayWait">
    /// True to keep the old generation on a full disk. Peers must not see a generation that the next startup will not
    /// find. If false, the write may use the disk reserve.
    /// </param>
    /// <returns>The resulting generation.</returns>
    /// <exception cref="DiskException">An I/O error.</exception>
    public long Increment(long above = 0, bool wasRolledBack = false, bool mayWait = false)
    {
        using (_gate.EnterScope())
        {
            MayHaveLostReplicas |= wasRolledBack || RollbackEvidence is not null;
            var next = Math.Max(_current, above) + 1;
            try
            {
                if (mayWait || _reserve is null)
                    Write(next, _peers);
                else
                    _reserve.RunWithReserve(() => Write(next, _peers));
            }
            catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
            {
                // A broker must start even on a full disk without a reserve. At worst a peer records a higher
                // generation than this file, and the next startup takes that for a rollback.
                if (mayWait)
                    next = _current;
            }

            // Publish the generation only after the write attempt, because peer handshakes read it without the lock.
            Interlocked.Exchange(ref _current, next);
            RollbackEvidence = null;
            return _current;
        }
    }

    /// <summary>
    /// Clears <c>MayHaveLostReplicas</c> once all of this broker's former replicas are in the state journal again.
    /// Later replicas count as new.
    /// </summary>
    /// <exception cref="DiskException">An I/O error. The next startup must repeat this call.</exception>
    public void ClearRollback()
    {
        using (_gate.EnterScope())
        {
            if (!MayHaveLostReplicas)
                return;
            MayHaveLostReplicas = false;
            Write(_current, _peers);
        }
    }

    /// <summary>
    /// Returns the highest generation reported by a peer's incarnations other than the given one; 0 if none.
    /// </summary>
    /// <param name="nodeUuid">The uuid of the peer's directory.</param>
    /// <param name="incarnation">The peer's current incarnation.</param>
    public long HighestBefore(Guid nodeUuid, Guid incarnation) =>
        Find(nodeUuid) is not { } known ? 0
        : known.Incarnation == incarnation ? known.Before
        : known.Age;

    /// <summary>True if <see cref="RecordPeer"/> has completed for this or a higher generation.</summary>
    public bool HasRecorded(Guid nodeUuid, long generation) => Find(nodeUuid)?.Age >= generation;

    /// <summary>
    /// Records the generation of a peer's directory, if it is higher than the recorded value. Durable on return. After
    /// an I/O error, the value is kept only in memory.
    /// </summary>
    public void RecordPeer(Guid nodeUuid, Guid incarnation, long generation)
    {
        using (_gate.EnterScope())
        {
            if (HasRecorded(nodeUuid, generation))
                return;
            PeerGeneration[] peers =
            [
                .. _peers.Where(peer => peer.NodeUuid != nodeUuid).TakeLast(PeersMax - 1),
                new()
                {
                    NodeUuid = nodeUuid,
                    Incarnation = incarnation,
                    Age = generation,
                    Before = HighestBefore(nodeUuid, incarnation),
                },
            ];
            try
            {
                Write(_current, peers);
            }
            catch (DiskException)
            {
                // A failed write is not a reason to reject the peer. Other components report a failing disk.
            }

            _peers = peers;
        }
    }

    private void LoadContent(byte[] content, FileIdentity? actual)
    {
        if (GenerationFile.TryDecode(content, out var problem) is not { } file)
        {
            RollbackEvidence = $"its file {Path} is corrupt ({problem})";
            return;
        }

        (_current, MayHaveLostReplicas) = (file.Age, file.IsForgetful);
        _peers = [.. file.Peers];
        CanDetectCopies = actual is not null;
        if (actual is { } identity && file.Identity is { } written && written != identity)
            RollbackEvidence = $"its file {Path} is a copy of the file that the broker wrote";
    }

    private PeerGeneration? Find(Guid nodeUuid) => Array.Find(_peers, peer => peer.NodeUuid == nodeUuid);

    private void Write(long generation, PeerGeneration[] peers) =>
        AtomicFile.Write(_disk, Path, generation, (next, identity) => Encode(next, peers, identity));

    private byte[] Encode(long generation, PeerGeneration[] peers, FileIdentity? identity)
    {
        CanDetectCopies = identity is not null;
        return new GenerationFile
        {
            Age = generation,
            IsForgetful = MayHaveLostReplicas,
            Inode = identity?.Inode,
            BornAt = identity?.BornAt,
            Peers = [.. peers],
        }.Encode();
    }
}
