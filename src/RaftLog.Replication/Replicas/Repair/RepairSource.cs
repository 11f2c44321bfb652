using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Responds to one repair request with the first intact entries in the range. A replica serves these requests in any
/// role, even while it is closed for corruption. Created on the pump, and run on an I/O worker.
/// </summary>
internal sealed class RepairSource : IIoJob
{
    private const int ResponseBytes = 1 << 20;

    private readonly RaftReplica _replica;
    private readonly ReplicationServices _services;
    private readonly RepairRequest _request;
    private readonly RaftMessage _response;
    private readonly bool _isOpen;
    private readonly bool _mustWait;
    private readonly bool _lacksAnchor;
    private readonly long _generation;

    /// <summary>The last local index that is known to match the requester's log.</summary>
    private readonly LogIndex _last;

    private RepairSource(RaftReplica replica, ReplicationServices services, in RaftMessage message)
    {
        var log = replica.Store;
        (_replica, _services, _request, _isOpen) = (
            replica,
            services,
            RepairRequest.Of(message),
            log.Corruption is null
        );
        var isTrimmed = _isOpen && _request.From < log.FirstIndex;
        var requester = new Member(message.From, message.FromReplica);
        _response = RepairRequest.Envelope(
            RaftMessageKind.RepairResponse,
            replica.Node,
            requester,
            message.Sequence
        ) with
        {
            SnapshotDone = isTrimmed,
        };
        (_last, _generation) = (_request.Last, log.Generation);
        if (_request.CleanedEnd > replica.CleanedEnd)
        {
            // A replica that missed compaction can never be a valid source, so do not make the requester wait.
            if (replica.MissedCompaction.HasMissedCompaction)
                _last = LogIndex.Zero;
            else
                _mustWait = true;
        }

        if (!_isOpen || isTrimmed || _request.Anchor is not var (index, term))
            return;

        // If the local log ends before the request's anchor entry, this replica may be unable to catch up until the
        // requester is repaired, so serve the locally committed entries. If the anchor's term differs, one of the two
        // logs is about to be truncated.
        _lacksAnchor = index > log.LastIndex;
        if (_lacksAnchor)
            _last = LogIndex.Min(_last, replica.CommitIndex);
        else
            _mustWait |= log.TermAt(index) != term;
    }

    /// <summary>
    /// Schedules the response to a repair request. Call only on the pump. If the I/O queue is full, the requester times
    /// out and tries again.
    /// </summary>
    internal static void Serve(RaftReplica replica, ReplicationServices services, in RaftMessage message)
    {
        if (replica.IsWitness || !RepairRequest.Of(message).IsValid)
            return;
        services.Io.TryRun(new RepairSource(replica, services, message));
    }

    public void Run()
    {
        using var own = new EntryLease();
        using var quarantined = new EntryLease();
        try
        {
            ReadOwn(own);
            if (_mustWait && own.Entries.Count > 0)
            {
                Reject(isTemporary: true);
                return;
            }

            if (StartOf(own) > _request.From)
                ReadQuarantined(quarantined);
        }
        catch (Exception e) when (e is StorageFailedException or DiskException)
        {
            Reject(isTemporary: true);
            return;
        }

        var best = StartOf(quarantined) < StartOf(own) ? quarantined : own;
        if (best.Entries.Count == 0)
        {
            Reject(isTemporary: false);
            return;
        }

        // A truncation since the anchor was checked may have replaced the entries.
        var hasAnchor = best == quarantined || (!_lacksAnchor && _replica.Store.Generation == _generation);
        var block = EntryBlock.Encode(best, _services.Payloads);
        _replica.Send(
            _response with
            {
                Chunk = block,
                HintIndex = hasAnchor && _request.Anchor is { } anchor ? anchor.Index : LogIndex.Zero,
            }
        );
        block.Release();
    }

    private static LogIndex StartOf(EntryLease lease) =>
        lease.Entries is [var first, ..] ? first.Index : new LogIndex(long.MaxValue);

    private void Reject(bool isTemporary) => _replica.Send(_response with { Rejected = true, Urgent = isTemporary });

    private void ReadOwn(EntryLease lease)
    {
        if (_isOpen)
            ReadFirstIntact(folder: null, _request.From, _last, lease);
        else if (HasAnchor(_replica.Store.Directory))
            ReadFirstIntact(_replica.Store.Directory, _request.From, _last, lease);
    }

    /// <summary>
    /// Reads the entries from a quarantined log, which may hold the last intact copy of an entry that the refilled log
    /// still lacks. The quarantined log's compaction progress is unknown, so it serves only ranges that the requester
    /// has not compacted, and never serves gap entries.
    /// </summary>
    private void ReadQuarantined(EntryLease lease)
    {
        if (_request.CleanedEnd > Offset.Zero)
            return;
        foreach (var folder in _services.Directory.ListQuarantined(_replica.Store.Directory).Where(HasAnchor))
        {
            ReadFirstIntact(folder, _request.From, _request.Last, lease);
            if (
                lease.Entries.Count > 0
                && !lease.Entries.Any(static entry => entry is { Kind: EntryKind.Gap, RecordSpan: > 0 })
            )
                return;
            lease.Dispose();
        }
    }

    private bool HasAnchor(string folder)
    {
        if (_request.Anchor is not var (index, term))
            return true;
        using var lease = new EntryLease();
        ReadFirstIntact(folder, index, index, lease);
        return lease.Entries is [var anchor] && anchor.Term == term;
    }

    /// <param name="folder">The folder of a log that is not open; null for the open log.</param>
    /// <param name="from">The first index.</param>
    /// <param name="last">The last index.</param>
    /// <param name="lease">Stays empty if no entry in the range is intact.</param>
    private void ReadFirstIntact(string? folder, LogIndex from, LogIndex last, EntryLease lease)
    {
        while (from <= last)
        {
            try
            {
                _ = folder is null
                    ? _replica.Store.ReadEntries(from, last, ResponseBytes, lease)
                    : ReadOnlyLog.ReadEntries(
                        _services.Directory.Disk,
                        folder,
                        _replica.Store.Group,
                        _services.Payloads,
                        from,
                        last,
                        ResponseBytes,
                        lease
                    );
                return;
            }
            catch (LogCorruptException e)
            {
                if (folder is null)
                    _replica.ReportCorruption(e.Corruption);
                if (e.Corruption.NextIndex <= from)
                    return;
                from = e.Corruption.NextIndex;
            }
        }
    }
}
