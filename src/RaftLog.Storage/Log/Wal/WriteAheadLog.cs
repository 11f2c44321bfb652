using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// A node's write-ahead log (WAL), which makes small appends to many logs durable with one fsync (ADR 0031). The
/// segment files get the same bytes without an fsync. A checkpoint fsyncs them before their part of the WAL is reused.
/// </summary>
/// <remarks>
/// While the WAL is absent, full or failed, logs fsync their own files, so no append ever waits for a checkpoint.
/// Thread-safe. Lock order: the checkpoint lock, a log's flush lock, the replay lock, the WAL's lock. Segment files are
/// never fsynced under the WAL's lock, for which every commit waits.
/// </remarks>
public sealed class WriteAheadLog : IFlushable, IDisposable
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "write-ahead.journal";

    /// <summary>The number of maintenance rounds without an append after which the WAL is emptied.</summary>
    private const int IdleRounds = 5;

    /// <summary>The number of maintenance rounds between a failure and the creation of a new file.</summary>
    private const int BackoffRounds = 10;

    /// <summary>Revocations with the longest paths fill about half of the largest frame.</summary>
    private const int RevocationsPerFrame = 1024;

    private readonly IoLock _checkpointGate = new();
    private readonly IoLock _gate = new();

    // Held during a replay, so that its frames are not freed, and its log is not opened.
    private readonly IoLock _replayGate = new();
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;
    private readonly IFlushScheduler _scheduler;
    private readonly WalOptions _options;
    private readonly PacedFlush _pacedFlush;
    private readonly OrphanedRecords _orphans;
    private readonly WalSegmentList _segments = new();

    // The thread that gets the WAL's lock writes the revocations of all waiting threads.
    private readonly ConcurrentQueue<WalSegment> _awaitingRevocation = new();
    private volatile WalFile? _file;

    // The records found at startup, until all are replayed. The WAL accepts no appends meanwhile.
    private WalScan? _recovered;

    // The checkpoint that waits for more appends before its next fsync. Changed under both locks.
    private WalCheckpoint? _paused;

    private volatile bool _hasRecovered;
    private volatile bool _mustReplaceFile;
    private bool _mustQuarantineFile;
    private volatile bool _isCheckpointStalled;
    private volatile bool _isClosed;
    private int _missedAppends;
    private int _idleRounds;
    private int _backoffRounds;

    /// <summary>Touches no file. Call <see cref="Recover"/> before opening any log.</summary>
    public WriteAheadLog(DataDirectory directory, StateJournal journal, IFlushScheduler scheduler, WalOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        (_directory, _journal, _scheduler, _options) = (directory, journal, scheduler, options);
        Committer = new GroupCommitter(this, scheduler, options.CommitThreads);
        _pacedFlush = new PacedFlush(this);
        _orphans = new OrphanedRecords(directory, journal, options);
    }

    /// <summary>
    /// Allows new appends. Until an offline upgrade is committed, a release without a WAL may return.
    /// </summary>
    public bool IsEnabled { get; set; }

    /// <summary>True if the WAL was corrupt or missing at startup, so acknowledged entries may be lost.</summary>
    public bool WasCorrupt { get; private set; }

    /// <summary>The size of the frames that recovery would replay.</summary>
    public long UsedBytes => _file?.UsedBytes ?? 0;

    /// <summary>The size of the preallocated file; 0 without one.</summary>
    public long FileBytes => _file is null ? 0 : _options.Bytes;

    FlushPriority IFlushable.Priority => FlushPriority.Background;

    long IFlushable.BacklogBytes => 0;

    internal GroupCommitter Committer { get; }

    /// <summary>The bytes that frames may still use. Without the WAL's lock, this is an estimate.</summary>
    internal long FreeBytes =>
        IsEnabled && !_mustReplaceFile && !_isClosed && _file is { } file
            ? file.Header.Capacity - file.UsedBytes - _segments.RevocationBytes - WalFrame.EndMarker.Length
            : 0;

    private IDisk Disk => _directory.Disk;

    private long EndLsn => _file?.End ?? 0;

    /// <summary>True if a checkpoint should begin or continue. The caller holds either lock.</summary>
    private bool IsCheckpointDue =>
        _file is { IsHalfFull: true } file && (_paused is null || file.End >= _paused.NextSyncLsn);

    private bool NeedsFile =>
        _file is null
        && IsEnabled
        && _options.Bytes > 0
        && _missedAppends >= _options.AppendsBeforeCreation
        && _backoffRounds <= 0;

    /// <summary>
    /// Replays the WAL. If a segment cannot be written, its records are kept, and only its log fails to open. Blocks.
    /// </summary>
    /// <exception cref="DiskException">The WAL's file cannot be read. It is left unchanged.</exception>
    public void Recover()
    {
        if (Disk.FileExists(WalFile.TemporaryPath))
            Disk.DeleteFile(WalFile.TemporaryPath);
        _orphans.Load();
        if (WalFile.IsExpected(Disk))
            RecoverFile();
        _hasRecovered = true;
    }

    /// <summary>
    /// Schedules any checkpoint or file creation that is due. Called about once a second by one thread.
    /// </summary>
    public void Maintain()
    {
        if (!_hasRecovered)
            return;
        _backoffRounds = Math.Max(0, _backoffRounds - 1);
        var isIdle = UsedBytes > 0 && ++_idleRounds >= IdleRounds;
        if (NeedsFile || (_backoffRounds == 0 && (isIdle || _mustReplaceFile || _isCheckpointStalled)))
            _scheduler.Schedule(this);
    }

    /// <summary>Stops accepting appends and empties the WAL. Returns false if it still has records. Blocks.</summary>
    public bool Close()
    {
        using (_checkpointGate.EnterScope())
        {
            _isClosed = true;
            return TryCheckpoint();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();

    bool IFlushable.Flush()
    {
        using (_checkpointGate.EnterScope())
        {
            if (!_isClosed && TryCheckpoint() && NeedsFile)
                CreateFile();
        }

        return false;
    }

    /// <summary>True if an append of this size should use the WAL. Never blocks.</summary>
    internal bool Accepts(long bytes)
    {
        if (bytes > _options.AppendBytesMax)
            return false;
        if (_file is null && _missedAppends < _options.AppendsBeforeCreation)
            Interlocked.Increment(ref _missedAppends);
        return bytes < FreeBytes;
    }

    /// <summary>Makes a frame durable. On false, the logs must fsync their own files.</summary>
    /// <param name="segments">The segments in the frame. The caller holds their logs' flush locks.</param>
    internal bool TryCommit(WalFrame frame, List<WalSegment> segments)
    {
        using (_gate.EnterScope())
        {
            long bytes = frame.Length;
            foreach (var segment in segments)
                bytes += segment.RevocationBytes;
            if (_file is not { } file || bytes > FreeBytes)
                return false;

            // Track the segments first, because even a frame whose fsync fails may reach the disk.
            foreach (var segment in segments)
                _segments.Track(segment, file.End + frame.Length);
            try
            {
                Append(file, frame);
            }
            catch (DiskException exception)
            {
                Fail(exception);
                return false;
            }

            _idleRounds = 0;
            return true;
        }
    }

    /// <summary>
    /// Makes a log's records durable in its segment file, and then ensures that they are never replayed again. Must
    /// precede opening the log, and any change to one of its segments other than an append or a roll. Blocks.
    /// </summary>
    /// <param name="directory">The log's folder.</param>
    /// <param name="except">A segment whose records stay valid, because it is not changed.</param>
    /// <exception cref="DiskException">An I/O error. The caller must leave the log's files unchanged.</exception>
    internal void Revoke(string directory, WalSegment? except = null)
    {
        Invariant.Check(_hasRecovered);
        var segments = _segments.InFolder(directory).FindAll(segment => segment != except);
        if (segments.Exists(static segment => !segment.IsSynced))
        {
            // A failed log knows its durable end when it reopens, so it detects records that the WAL has lost.
            using (_replayGate.EnterScope())
                Replay(segments, toleratesCorruption: true);
        }

        if (segments.Count > 0)
            WriteRevocations(segments);
        _orphans.Restore(directory);
    }

    /// <inheritdoc cref="OrphanedRecords.Supersede"/>
    internal void SupersedeOrphanedRecords(string directory) => _orphans.Supersede(directory);

    private void WriteRevocations(List<WalSegment> own)
    {
        own.ForEach(_awaitingRevocation.Enqueue);
        using (_gate.EnterScope())
        {
            // The own segments are no longer queued if another thread has failed to revoke them.
            HashSet<WalSegment> segments = [.. own];
            if (!own.Exists(static segment => segment.IsTracked) || _file is not { } file)
                return;
            while (_awaitingRevocation.TryDequeue(out var other))
                segments.Add(other);
            segments.RemoveWhere(static segment => !segment.IsTracked);
            try
            {
                foreach (var chunk in segments.Where(static segment => !segment.IsRevoked).Chunk(RevocationsPerFrame))
                {
                    var frame = new WalFrame();
                    Array.ForEach(chunk, frame.AddRevocation);
                    Append(file, frame);
                    Array.ForEach(chunk, static segment => segment.IsRevoked = true);
                }

                // Without the header as proof, a corrupt revocation in the last frame would pass for a torn write.
                file.WriteHeader(file.Header.Start);
            }
            catch (DiskException exception)
            {
                Fail(exception);
                throw new DiskException(DiskFailure.Io, Path, exception.Message, exception);
            }

            _segments.Untrack(segments);
        }
    }

    private void Append(WalFile file, WalFrame frame)
    {
        var wasDue = IsCheckpointDue;
        file.Append(frame);
        if (!wasDue && IsCheckpointDue)
            _scheduler.Schedule(_pacedFlush);
    }

    private void RecoverFile()
    {
        if ((_file = WalFile.TryOpen(Disk, DiskOpenMode.ReadWrite)) is { } file)
        {
            var scan = _recovered = new WalScan(file, _directory.WasStoppedCleanly ? file.End : null);
            file.End = scan.End;
            foreach (var (path, records) in scan.Records)
                _segments.Track(new WalSegment(path, records[0].ChainSeed, sync: null), scan.End);
        }

        var isIntact = _recovered is { CorruptionEnd: null };
        var hasValidEnd = isIntact && _recovered!.HasValidEnd();
        _mustReplaceFile =
            !hasValidEnd
            || _file?.Header.Capacity != _options.Bytes
            || !_file.Header.HasEndMarker
            || _file.IsTruncated
            || !Disk.FileExists(WalFile.MarkerPath);
        WasCorrupt = !isIntact && !_directory.WasStoppedCleanly;
        if (!hasValidEnd && !_directory.WasStoppedCleanly)
        {
            if (isIntact)
                _options.OnInvalidEnd?.Invoke();

            // Any replica may have had records in the lost frames, whose paths cannot be trusted. The flags must be
            // durable before the checkpoint below removes the evidence.
            _mustQuarantineFile = true;
            foreach (var (group, _) in _journal.ListReplicas().Where(static each => Covers(each.Key)))
                _journal.AddFlags(group, ReplicaFlags.Suspect);
            _journal.MakeDurable();
        }

        if (_file is null)
            RemoveFile();

        // If the first checkpoint cannot write the header, the second one deletes the file.
        if (TryCheckpoint() || (_recovered is null && TryCheckpoint()))
            return;

        // The file stays until its records are replayed. Its revocations may still be only in the page cache.
        _mustReplaceFile = true;
        _file?.WriteHeader(_file.Header.Start);
    }

    /// <summary>False for the metadata log, which offline tools and earlier releases read without the WAL.</summary>
    internal static bool Covers(RaftGroupId group) => group != RaftGroupId.ClusterMetadata;

    /// <param name="isPaced">True to do only what is due; false to free all current frames now.</param>
    private bool TryCheckpoint(bool isPaced = false)
    {
        try
        {
            if (!isPaced)
                Checkpoint(BeginCheckpoint(spreadBytes: 0));

            // Half of the free space remains for the appends during the last fsyncs.
            while (IsCheckpointDue)
                Checkpoint(ResumeCheckpoint() ?? BeginCheckpoint(Math.Max(0, FreeBytes / 2)));
        }
        catch (DiskException exception)
        {
            (_isCheckpointStalled, _backoffRounds) = (true, BackoffRounds);
            _options.OnCheckpointFailure?.Invoke(exception);
        }

        return !_isCheckpointStalled;
    }

    /// <summary>Begins a checkpoint of all current records, which supersedes a paused checkpoint.</summary>
    private WalCheckpoint BeginCheckpoint(long spreadBytes)
    {
        using (_gate.EnterScope())
        {
            _paused = null;
            return new(_segments.ToList(), EndLsn, spreadBytes, _mustReplaceFile);
        }
    }

    private WalCheckpoint? ResumeCheckpoint()
    {
        using (_gate.EnterScope())
        {
            var paused = _paused;
            _paused = null;
            return paused;
        }
    }

    /// <summary>Runs a checkpoint's due fsyncs. After its last fsync, frees the frames.</summary>
    private void Checkpoint(WalCheckpoint checkpoint)
    {
        checkpoint.SyncDue(EndLsn, InParallel);
        if (!checkpoint.IsComplete)
        {
            using (_gate.EnterScope())
                _paused = checkpoint;
            return;
        }

        using (_replayGate.EnterScope())
        {
            Replay(checkpoint.WithoutWriter, toleratesCorruption: false);
            _recovered = null;
            using (_gate.EnterScope())
            {
                if (checkpoint.DeletesFile)
                    RemoveFile();
                else if (_file is { } file && checkpoint.End > file.Header.Start)
                    Free(file, checkpoint.End);
                _isCheckpointStalled = false;
            }
        }
    }

    private void InParallel(int count, Action<int> sync) =>
        FlushLoop.Run(_scheduler, FlushPriority.Ordinary, _options.SyncThreads, count, sync);

    /// <summary>
    /// Replays the unsynced segments. One segment's failure is thrown only after the others are done. The caller holds
    /// the replay lock.
    /// </summary>
    private void Replay(List<WalSegment> candidates, bool toleratesCorruption)
    {
        if (_file is not { } file)
            return;
        var segments = candidates.FindAll(static segment => !segment.IsSynced);
        var scan = new Lazy<WalScan>(() => _recovered ?? new WalScan(file, file.End));
        var orphansGate = new IoLock();
        DiskException? failure = null;
        InParallel(segments.Count, i =>
        {
            var segment = segments[i];
            try
            {
                var isReplayed = false;
                if (Disk.FileExists(segment.Path))
                {
                    var replay = new WalReplay(Disk, file, scan.Value);
                    _directory.Reserve.RunWithReserve(() => isReplayed = replay.Replay(segment.Path));
                    if (scan.Value.CorruptionEnd is not null && _recovered is null && !toleratesCorruption)
                        throw new DiskException(DiskFailure.Io, Path, "a frame is corrupt");
                }

                // While the broker runs, a segment is missing only if the broker has removed its log.
                if (!isReplayed && _recovered is { } recovered)
                {
                    using (orphansGate.EnterScope())
                        _orphans.Save(segment.Directory, new WalReplay(Disk, file, recovered));
                }

                segment.IsSynced = true;
            }
            catch (DiskException exception)
            {
                failure = exception;
            }
        });
        if (failure is not null)
            throw failure;
    }

    private void Free(WalFile file, long end)
    {
        try
        {
            file.WriteHeader(end);
        }
        catch (DiskException)
        {
            _mustReplaceFile = true;
            throw;
        }

        _segments.Untrack(_segments.ToList().Where(segment => segment.EndLsn <= end));
    }

    private void RemoveFile()
    {
        AtomicFile.Delete(Disk, WalFile.MarkerPath);
        if (_mustQuarantineFile && Disk.FileExists(Path))
        {
            _directory.Reserve.RunWithReserve(() =>
            {
                var quarantined = WalQuarantine.Add(Disk, Path);
                _options.OnQuarantined?.Invoke(quarantined);
            });
        }

        AtomicFile.Delete(Disk, Path);
        _file?.Dispose();
        _segments.Untrack(_segments.ToList());
        (_file, _mustReplaceFile, _mustQuarantineFile) = (null, false, false);
    }

    private void CreateFile()
    {
        try
        {
            if (!FreeSpaceRule.HasRoomForWal(Disk.GetSpace().Free, _options.Bytes))
                return;

            // An earlier release writes to its logs before the controller rejects it for its format level.
            _directory.RequireFormat(NodeMeta.WalFormat);
            _file = WalFile.Create(Disk, _options.Bytes, _options.NewSalt());
        }
        catch (DiskException exception)
        {
            Fail(exception);
        }
    }

    /// <summary>Stops using the file. The checkpoint deletes it once the segment files hold its records.</summary>
    private void Fail(DiskException exception)
    {
        (_mustReplaceFile, _backoffRounds) = (true, BackoffRounds);
        _options.OnFailure?.Invoke(exception);
        _scheduler.Schedule(this);
    }

    /// <summary>Runs the due part of a checkpoint on a flusher thread.</summary>
    private sealed class PacedFlush(WriteAheadLog wal) : IFlushable
    {
        public FlushPriority Priority => FlushPriority.Background;

        public long BacklogBytes => 0;

        public bool Flush()
        {
            using (wal._checkpointGate.EnterScope())
            {
                if (!wal._isClosed)
                    wal.TryCheckpoint(isPaced: true);
            }

            return false;
        }
    }
}
