using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;

namespace RaftLog.Simulator.Shares;

/// <summary>Checks the deliveries of one share group from one partition against what its members have done.</summary>
internal sealed class ShareLedger(World world, int partition, string groupId, ShareSettings settings)
{
    private const string NoOutcome = "EveryRecordIsAcceptedOrDeadLettered";

    private readonly Dictionary<(Term, Offset), ShareRange> _locks = [];
    private readonly Dictionary<Offset, long> _confirmedAt = [];
    private readonly HashSet<Offset> _delivered = [];
    private readonly HashSet<Offset> _isolated = [];
    private readonly HashSet<Offset> _ended = [];

    internal int Partition => partition;

    internal string GroupId => groupId;

    internal ShareSettings Settings => settings;

    /// <summary>The highest offset that a delivering leader had compacted, even if it has lost its log since.</summary>
    internal Offset LeadersCleanedEnd { get; set; }

    internal static IEnumerable<Offset> OffsetsOf(ShareRange range) =>
        Enumerable.Range(0, (int)range.Count).Select(i => range.First + i);

    /// <summary>Called for every fetch, even if its records do not reach the member.</summary>
    internal void Locked(Acquisition records)
    {
        if (records.Suspicion != Suspicion.Isolated)
            return;
        Require(records.Count == 1, "IsolatedRecordsAreAlone", records.Ranges[0].First);
        _isolated.Add(records.Ranges[0].First);
        world.Statistics.Sometimes("share: isolated");
    }

    /// <summary>Called when the end of a member's session reaches the broker.</summary>
    internal void SessionEnding(string member)
    {
        foreach (var (key, range) in _locks)
        {
            if (range.Member == member)
                _locks.Remove(key);
        }
    }

    internal void Acquired(Term term, long requestedAt, Acquisition records)
    {
        var sent = records.Batches.SelectMany(RecordsOf).Select(static each => each.Offset).ToHashSet();
        foreach (var (range, offset) in records.Ranges.SelectMany(OffsetsOf, ValueTuple.Create))
        {
            Require(sent.Contains(offset), "AcquiredRecordsAreSent", offset);
            Require(
                _confirmedAt.GetValueOrDefault(offset, long.MaxValue) >= requestedAt,
                "AcceptedRecordsNeverReturn",
                offset
            );
            Require(range.DeliveryCount <= settings.DeliveryCountLimit, "DeliveriesAreLimited", offset);
            Require(
                !_locks.TryGetValue((term, offset), out var held)
                    || Math.Abs(range.DeadlineMs - held.DeadlineMs) >= settings.LockDurationMs,
                "OneLockPerRecord",
                offset
            );
            _locks[(term, offset)] = range;
            world.Statistics.Sometimes(_delivered.Add(offset) ? "share: delivered" : "share: redelivered");
        }
    }

    /// <summary>Called when an acknowledgement reaches the broker.</summary>
    internal void Acknowledging(Term term, string member, Acknowledgement acknowledgement)
    {
        var offset = acknowledgement.First;
        if (acknowledgement.Type == AcknowledgeType.Accept)
            _ended.Add(offset);
        if (acknowledgement.Type != AcknowledgeType.Renew && _locks.GetValueOrDefault((term, offset)).Member == member)
            _locks.Remove((term, offset));
    }

    internal void Confirmed(Acknowledgement acknowledgement)
    {
        if (acknowledgement.Type == AcknowledgeType.Accept && _confirmedAt.TryAdd(acknowledgement.First, world.Now))
            world.Statistics.Sometimes("share: accepted");
    }

    internal void DeadLettered(IEnumerable<ShareRange> ranges)
    {
        foreach (var (range, offset) in ranges.SelectMany(OffsetsOf, ValueTuple.Create))
        {
            var isLost = range.Cause is FailureCause.Disconnected or FailureCause.LockExpired;
            Require(!isLost || _isolated.Contains(offset), "OnlyIsolatedRecordsFailByACrash", offset);
            Require(range.Cause != FailureCause.None, "LettersHaveACause", offset);
            Require(range.Cause != FailureCause.Rejected || range.Reason is not null, "LettersHaveAReason", offset);
            _ended.Add(offset);
        }

        world.Statistics.Sometimes("share: dead letters written");
    }

    /// <summary>Checks every record that retention and compaction have left below the group's start offset.</summary>
    /// <remarks>
    /// An earlier leader may have compacted further than this one, up to <paramref name="cleanedEnd"/>. A record below
    /// that offset needs no outcome if it is aborted, or if a later record has its key.
    /// </remarks>
    internal void RequireEnded(Partition leader, Offset start, Offset cleanedEnd)
    {
        cleanedEnd = Offset.Max(cleanedEnd, LeadersCleanedEnd);
        Dictionary<string, Offset> withoutOutcome = [];
        for (var from = leader.Status.LogStartOffset; from < start; )
        {
            var read = leader.Read(from, 4096, atLeastOne: true, settings.OnlyStable);
            if (read.Status == ReadStatus.NotInMemory)
                read = leader.ReadFromDisk(from, 4096, atLeastOne: true, settings.OnlyStable);
            using var lease = read.Batches ?? throw Violation("CommittedEntriesAreReadable", from);
            foreach (var batch in lease.Batches)
            {
                var header = new RecordBatchHeader(batch.Span);
                var isAborted =
                    header.IsTransactional
                    && read.Partition.AbortedBetween(from, lease.EndOffset)
                        .Contains(header.ProducerId, header.BaseOffset);
                var isHidden = isAborted && settings.OnlyStable;
                var needsOutcome = !isHidden && !(isAborted && header.BaseOffset < cleanedEnd);
                foreach (
                    var (offset, key) in RecordsOf(batch).Where(each => each.Offset >= from && each.Offset < start)
                )
                {
                    if (needsOutcome && _ended.Contains(offset))
                        withoutOutcome.Remove(key);
                    else if (needsOutcome)
                        withoutOutcome[key] = offset < cleanedEnd ? offset : throw Violation(NoOutcome, offset);
                    Require(!isHidden || !_delivered.Contains(offset), "AbortedRecordsAreNotDelivered", offset);
                    world.Statistics.Sometimes(isHidden ? "share: aborted record checked" : "share: outcome checked");
                }
            }

            from = lease.EndOffset;
        }

        if (withoutOutcome.Count > 0)
            throw Violation(NoOutcome, withoutOutcome.Values.Min());
    }

    private static List<(Offset Offset, string Key)> RecordsOf(ReadOnlyMemory<byte> batch)
    {
        using var reader = new RecordBatchReader(batch.Span, batch.Length);
        List<(Offset, string)> offsets = [];
        for (var records = reader.Records; !reader.Header.IsControl && records.MoveNext(); )
            offsets.Add(
                (reader.Header.BaseOffset + records.Current.OffsetDelta, Convert.ToHexString(records.Current.Key.Span))
            );
        return offsets;
    }

    private void Require(bool holds, string claim, Offset offset)
    {
        if (!holds)
            throw Violation(claim, offset);
    }

    private ViolationException Violation(string claim, Offset offset) =>
        new(claim, $"share group {groupId}, partition {partition}, offset {offset}");
}
