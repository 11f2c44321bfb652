using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Responds to repair requests with the first intact entries in the range. A replica serves these requests in any role,
/// even while it is closed for corruption. A request is checked on the pump, and read on an I/O worker.
/// </summary>
internal sealed class RepairSource(
    RaftNode node,
    ReplicatedLog log,
    ReplicaCompactionTracker compaction,
    MessageSender sender,
    DataDirectory directory,
    PayloadPool payloads
)
{
    private const int ResponseBytes = 1 << 20;

    private readonly PartitionLog _log = log.Store;

    /// <summary>Checks a request on the pump. Returns the blocking work that responds; null to ignore it.</summary>
    /// <param name="logStartOffset">
    /// A replica that has deleted only the entries below this offset has no <see cref="MissingSegments"/>. It may know
    /// of the trim only from one of the <see cref="TrimNotices"/>.
    /// </param>
    internal Action? Prepare(in RaftMessage message, Offset logStartOffset)
    {
        var request = RepairRequest.Of(message);
        if (log.IsWitness || !request.IsValid)
            return null;
        var isOpen = _log.Corruption is null;
        var isTrimmed = isOpen && request.From < _log.FirstIndex;
        var (last, mustWait, lacksAnchor) = (request.Last, false, false);
        if (request.CleanedEnd > compaction.CleanedEnd)
        {
            // A replica that missed compaction can never be a valid source, so do not make the requester wait.
            if (compaction.HasMissedCompaction)
                last = LogIndex.Zero;
            else
                mustWait = true;
        }

        if (isOpen && !isTrimmed && request.Anchor is var (index, term))
        {
            // If the local log ends before the request's anchor entry, this replica may be unable to catch up until the
            // requester is repaired, so serve the locally committed entries. If the anchor's term differs, one of the
            // two logs is about to be truncated.
            lacksAnchor = index > _log.LastIndex;
            if (lacksAnchor)
                last = LogIndex.Min(last, log.CommitIndex);
            else
                mustWait |= _log.TermAt(index) != term;
        }

        var requester = new Member(message.From, message.FromReplica);
        var envelope = RepairRequest.Envelope(RaftMessageKind.RepairResponse, node, requester, message.Sequence);
        var plan = new Plan(request, last, isOpen, mustWait, lacksAnchor ? null : _log.Generation)
        {
            TrimmedEnd = message.Sequence == MissingSegments.Sequence ? logStartOffset : null,
        };
        return () => Respond(plan, envelope with { IsTrimmed = isTrimmed });
    }

    private void Respond(Plan plan, RaftMessage response)
    {
        using var own = new EntryLease();
        using var quarantined = new EntryLease();
        var request = plan.Request;
        try
        {
            if (plan.IsOpen || HasAnchor(request, _log.Directory))
                ReadFirstIntact(plan.IsOpen ? null : _log.Directory, request.From, plan.Last, own);
            if (plan.MustWait && own.Entries.Count > 0)
            {
                Reject(isTemporary: true);
                return;
            }

            if (StartOf(own) > request.From)
                ReadQuarantined(request, quarantined);
        }
        catch (Exception e) when (e is StorageFailedException or DiskException)
        {
            Reject(isTemporary: true);
            return;
        }

        var best = StartOf(quarantined) < StartOf(own) ? quarantined : own;
        if (best.Entries.Count == 0 || best.Entries[0].EndOffset <= plan.TrimmedEnd)
        {
            Reject(isTemporary: false);
            return;
        }

        // A truncation since the anchor was checked may have replaced the entries.
        var hasAnchor = best == quarantined || plan.AnchoredIn == _log.Generation;
        var block = EntryBlock.Encode(best, payloads);
        var anchorIndex = hasAnchor && request.Anchor is { } anchor ? anchor.Index : LogIndex.Zero;
        sender.Send(response with { Chunk = block, HintIndex = anchorIndex });
        block.Release();

        void Reject(bool isTemporary) =>
            sender.Send(response with { Rejected = true, IsTemporaryRejection = isTemporary });
    }

    private static LogIndex StartOf(EntryLease lease) =>
        lease.Entries is [var first, ..] ? first.Index : new LogIndex(long.MaxValue);

    /// <summary>
    /// Reads the entries from a quarantined log, which may hold the last intact copy of an entry that the refilled log
    /// still lacks. The quarantined log's compaction progress is unknown, so it serves only ranges that the requester
    /// has not compacted, and never serves gap entries.
    /// </summary>
    private void ReadQuarantined(RepairRequest request, EntryLease lease)
    {
        if (request.CleanedEnd > Offset.Zero)
            return;
        foreach (var folder in directory.ListQuarantined(_log.Directory).Where(each => HasAnchor(request, each)))
        {
            ReadFirstIntact(folder, request.From, request.Last, lease);
            if (
                lease.Entries.Count > 0
                && !lease.Entries.Any(static entry => entry is { Kind: EntryKind.Gap, RecordSpan: > 0 })
            )
                return;
            lease.Dispose();
        }
    }

    private bool HasAnchor(RepairRequest request, string folder)
    {
        if (request.Anchor is not var (index, term))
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
                    ? _log.ReadEntries(from, last, ResponseBytes, lease)
                    : ReadOnlyLog.ReadEntries(
                        directory.Disk,
                        folder,
                        _log.Group,
                        payloads,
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
                    log.ReportCorruption(e.Corruption);
                if (e.Corruption.NextIndex <= from)
                    return;
                from = e.Corruption.NextIndex;
            }
        }
    }

    /// <param name="Last">The last local index that is known to match the requester's log.</param>
    /// <param name="IsOpen">False if the log is closed for corruption.</param>
    /// <param name="MustWait">True if the local entries may be sent only later.</param>
    /// <param name="AnchoredIn">The log generation in which the anchor was checked; null if the log lacks it.</param>
    private sealed record Plan(RepairRequest Request, LogIndex Last, bool IsOpen, bool MustWait, long? AnchoredIn)
    {
        /// <summary>Entries that end at or below this offset are not sent; null to send all.</summary>
        internal Offset? TrimmedEnd { get; init; }
    }
}
