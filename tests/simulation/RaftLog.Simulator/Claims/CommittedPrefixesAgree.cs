using System.Buffers.Binary;
using System.Runtime.InteropServices;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that all replicas commit the same entry at each index, and that every new leader has all committed entries
/// (log matching, leader completeness, state machine safety). The ghost log, which only the checker sees, holds the
/// term and checksum of each committed entry.
/// </summary>
internal sealed class CommittedPrefixesAgree(World world, RaftConfiguration initial)
{
    private readonly List<CommittedEntryDigest> _ghost = [];
    private readonly LostHistory _lost = new();
    private readonly Dictionary<long, (uint Crc, LogIndex Index)> _batches = [];
    private readonly Dictionary<(long Producer, short Epoch, int Sequence), long> _idempotent = [];
    private readonly List<(LogIndex Index, RaftConfiguration Configuration)> _configurations =
    [
        (LogIndex.Zero, initial),
    ];
    private Offset _unseenEnd;
    private Offset _endOffset;
    private Offset _endOffsetBeforeLoss;
    private Offset _trimTarget;

    internal LogIndex LastIndex => new(_ghost.Count);

    /// <summary>The highest committed end offset observed.</summary>
    internal Offset EndOffset => Offset.Max(_endOffset, _unseenEnd);

    /// <summary>The highest local start that a leader has ordered.</summary>
    internal Offset EvictedEnd { get; private set; }

    /// <summary>The highest index acknowledged to a client.</summary>
    internal LogIndex AcknowledgedIndex { get; private set; }

    /// <summary>
    /// True once producer state may have been lost along with the records, so that a retry can create a duplicate.
    /// </summary>
    internal bool MayRepeatBatches { get; set; }

    /// <summary>Called when a replica commits lost entries because it has not yet learned of the loss.</summary>
    internal Action<Node>? CommitsWhatIsGone { get; set; }

    /// <summary>Called for each batch when it is first seen committed.</summary>
    internal Action<LogEntry>? BatchCommitted { get; init; }

    /// <summary>Null unless the group is compacted.</summary>
    internal CompactionKeepsTheLatest? Compaction { get; init; }

    /// <summary>False once some committed entry was trimmed before the checker saw it.</summary>
    private bool IsComplete { get; set; } = true;

    internal void Elected(Node node, RaftReplica group)
    {
        // Votes can be delayed, so the leader is only guaranteed to have entries committed in earlier terms.
        var last = LastIndex;
        while (last.Value > 0 && _ghost[(int)last.Value - 1].CommittedIn >= group.Node.Term)
            last -= 1;
        var log = group.Store;
        if (last < log.FirstIndex - 1 || last.Value == 0)
            return;
        var expected = _ghost[(int)last.Value - 1];
        if (log.LastIndex >= last && (!expected.IsKnown || log.TermAt(last) == expected.Term))
            return;
        throw new ViolationException(
            "LeaderHasAllCommitted",
            $"node {node.Id} leads {group.Id} in term {group.Node.Term} with its log up to {log.LastIndex}, {last} is committed"
        );
    }

    /// <summary>
    /// Handles a new leader that reports possible data loss, which happens only in memory mode or after an outage.
    /// Drops the entries that the leader lacks from the ghost log, and returns their count.
    /// </summary>
    internal int MayHaveLost(RaftReplica group)
    {
        var log = group.Store;
        var kept = HeldBy(group);
        var gone = (int)(LastIndex - kept);
        if (gone == 0)
            return 0;
        Compaction?.GiveUp();
        _endOffsetBeforeLoss = Offset.Max(_endOffsetBeforeLoss, EndOffset);
        _lost.Lose(group.Node.Term, kept, CollectionsMarshal.AsSpan(_ghost)[(int)kept.Value..]);
        _ghost.RemoveRange((int)kept.Value, gone);
        foreach (var (offset, batch) in _batches)
        {
            if (batch.Index > kept)
                _batches.Remove(offset);
        }

        foreach (var (sequence, offset) in _idempotent)
        {
            if (!_batches.ContainsKey(offset))
                _idempotent.Remove(sequence);
        }

        _configurations.RemoveAll(configuration => configuration.Index > kept);
        _endOffset = Offset.Min(_endOffset, log.EndOffset);
        _unseenEnd = Offset.Min(_unseenEnd, log.EndOffset);
        AcknowledgedIndex = LogIndex.Min(AcknowledgedIndex, kept);
        return gone;
    }

    /// <summary>The last committed entry that a replica's log has.</summary>
    internal LogIndex HeldBy(RaftReplica replica)
    {
        var log = replica.Store;
        var held = LogIndex.Min(LastIndex, log.LastIndex);
        while (
            held >= log.FirstIndex
            && _ghost[(int)held.Value - 1] is { IsKnown: true } ghost
            && log.TermAt(held) != ghost.Term
        )
            held -= 1;
        return held;
    }

    /// <summary>
    /// Records an unclean election of this replica. Returns the number of dropped entries, like
    /// <see cref="MayHaveLost"/>.
    /// </summary>
    internal int GoesOnFrom(RaftReplica survivor)
    {
        IsComplete = false;
        return MayHaveLost(survivor);
    }

    internal void Commits(Node node, RaftReplica group, LogIndex after)
    {
        var log = group.Store;
        var next = LogIndex.Max(after + 1, log.FirstIndex);
        Skip(group, next - 1, log.FirstOffset);
        while (next <= group.Log.CommitIndex)
        {
            using var lease = new EntryLease();
            try
            {
                if (log.ReadEntries(next, group.Log.CommitIndex, 1 << 20, lease) != LogReadStatus.Hit)
                    throw new ViolationException(
                        "CommittedEntriesAreReadable",
                        $"node {node.Id} {group.Id} index {next}"
                    );
            }
            catch (LogCorruptException corrupt)
                when (corrupt.Corruption.NextIndex > next && node.IsCorruptionExpected[group.Id.Partition])
            {
                Skip(
                    group,
                    LogIndex.Min(corrupt.Corruption.NextIndex - 1, group.Log.CommitIndex),
                    corrupt.Corruption.EndOffset
                );
                next = corrupt.Corruption.NextIndex;
                continue;
            }
            catch (Exception exception)
                when (exception is LogCorruptException or StorageFailedException
                    && (node.IsCorruptionExpected[group.Id.Partition] || node.IsDying)
                )
            {
                Skip(group, group.Log.CommitIndex, default);
                return;
            }

            foreach (var entry in lease.Entries)
            {
                if (!IsCompactedForm(node, group, entry))
                    Commit(node, group, entry);
            }

            next = lease.Entries[^1].LastIndex + 1;
        }
    }

    /// <summary>Checks that a witness's committed entries have the same terms as on the other replicas.</summary>
    internal void CommitsTerms(Node node, RaftReplica witness, LogIndex after)
    {
        for (
            var index = LogIndex.Max(after + 1, witness.Store.FirstIndex);
            index <= witness.Log.CommitIndex;
            index += 1
        )
        {
            if (
                index <= LastIndex
                && _ghost[(int)index.Value - 1] is var ghost
                && (!ghost.IsKnown || witness.Store.TermAt(index) == ghost.Term)
            )
                continue;
            throw new ViolationException(
                nameof(CommittedPrefixesAgree),
                $"witness {node.Id} {witness.Id} takes {index} of term {witness.Store.TermAt(index)} for committed, and {LastIndex} is the last that is"
            );
        }
    }

    /// <summary>
    /// The latest configuration reported by a leader, and its index; null before the first membership change.
    /// </summary>
    internal (LogIndex Index, RaftConfiguration Configuration)? Reported =>
        _configurations.Count > 1 ? _configurations[^1] : null;

    /// <summary>The last committed configuration.</summary>
    internal RaftConfiguration Configuration => _configurations[^1].Configuration;

    /// <summary>The leader epoch and configuration index that the metadata would have.</summary>
    internal LogPosition ElectionFloor =>
        _ghost.FindLastIndex(static ghost => ghost.IsKnown) is >= 0 and var last
            ? new LogPosition(_ghost[last].Term, _configurations[^1].Index)
            : default;

    /// <summary>
    /// Returns the last configuration committed at or before an index, as a replica in the given term must see it. Null
    /// if the checker may have missed a change.
    /// </summary>
    internal RaftConfiguration? ConfigurationAt(Term term, LogIndex index)
    {
        if (!IsComplete || _lost.IsGone(term, index, out _))
            return null;
        for (var i = _configurations.Count - 1; i >= 0; i--)
        {
            if (_configurations[i].Index <= index)
                return _configurations[i].Configuration;
        }

        return null;
    }

    /// <summary>True when the batch at this offset is the one committed there.</summary>
    internal bool Holds(Offset offset, uint crc) =>
        _batches.TryGetValue(offset.Value, out var committed) ? committed.Crc == crc : offset < _unseenEnd;

    /// <summary>
    /// Records an acknowledgement, and returns true if that batch is the one committed at the offset.
    /// </summary>
    internal bool Acknowledge(Offset offset, uint crc, out LogIndex index)
    {
        index = _batches.TryGetValue(offset.Value, out var committed) ? committed.Index : LogIndex.Zero;
        AcknowledgedIndex = LogIndex.Max(AcknowledgedIndex, index);
        return Holds(offset, crc);
    }

    internal void CheckCompacted(Node node, Partition partition) => Compaction?.Check(node, partition, _trimTarget);

    internal void EvictionOrdered(Offset localStart) => EvictedEnd = Offset.Max(EvictedEnd, localStart);

    internal void TrimAskedFor(Offset target) => _trimTarget = Offset.Max(_trimTarget, target);

    /// <summary>Checks that only requested trims advance the log start offset, regardless of clock jumps.</summary>
    internal void StartsAt(Node node, RaftReplica group, Offset logStart)
    {
        if (logStart > _trimTarget)
            throw new ViolationException(
                "OnlyTrimsDelete",
                $"node {node.Id} {group.Id} starts at {logStart}, nobody trimmed beyond {_trimTarget}"
            );

        // A replica that was excluded for committing entries that the leader later lost may have trimmed them too.
        var committed = node.IsCorruptionExpected[group.Id.Partition]
            ? Offset.Max(EndOffset, _endOffsetBeforeLoss)
            : EndOffset;
        if (logStart > committed)
            throw new ViolationException(
                "TrimsAreCommitted",
                $"node {node.Id} {group.Id} starts at {logStart}, committed is up to {committed}"
            );
    }

    /// <summary>
    /// Adds placeholders for entries that are corrupt, or were committed and trimmed in one event. Another replica will
    /// supply their digests.
    /// </summary>
    private void Skip(RaftReplica group, LogIndex last, Offset endOffset)
    {
        if (_lost.IsGone(group.Node.Term, last, out _))
            return;
        while (LastIndex < last)
        {
            _ghost.Add(new CommittedEntryDigest(Term.None, 0, group.Node.Term));
            _unseenEnd = Offset.Max(_unseenEnd, Offset.Max(endOffset, group.Log.HighWatermark));
            Compaction?.Missed(group.Store.EndOffset);
            IsComplete = false;
        }
    }

    /// <summary>
    /// True if the entry may be the compacted form of committed entries. A separate invariant checks that compaction
    /// kept the required records.
    /// </summary>
    private bool IsCompactedForm(Node node, RaftReplica group, in LogEntry entry)
    {
        if (Compaction is null || entry.Kind is not (EntryKind.Gap or EntryKind.Data))
            return false;
        var last = LogIndex.Min(entry.LastIndex, group.Log.CommitIndex);
        if (_lost.IsGone(group.Node.Term, last, out var lost))
        {
            if (lost is not { } gone || (gone.IsKnown && gone.Term != entry.Term))
                return false;
            CommitsWhatIsGone?.Invoke(node);
            return true;
        }

        if (last > LastIndex)
            return entry.Kind == EntryKind.Gap ? throw Disagree(node, group, entry, null) : false;
        var ghosts = CollectionsMarshal.AsSpan(_ghost)[((int)entry.Index.Value - 1)..(int)last.Value];
        foreach (var ghost in ghosts)
        {
            // An entry that the checker never saw uncompacted stays unknown.
            if (!ghost.IsKnown)
                _unseenEnd = Offset.Max(_unseenEnd, entry.EndOffset);
            else if (ghost.Term != entry.Term)
                throw Disagree(node, group, entry, ghost);
        }

        if (!ghosts[0].IsKnown || ghosts[0].Crc == ChecksumOf(entry))
            return true;
        world.Statistics.Sometimes(entry.Kind == EntryKind.Gap ? "gap committed" : "shortened batch committed");
        return entry.Kind == EntryKind.Gap || Compaction.IsRestOfCommitted(entry.PayloadSpan);
    }

    private void Commit(Node node, RaftReplica group, in LogEntry entry)
    {
        var crc = ChecksumOf(entry);
        if (_lost.IsGone(group.Node.Term, entry.Index, out var lost))
        {
            if (lost?.Is(entry.Term, crc) != true)
                throw Disagree(node, group, entry, lost);
            CommitsWhatIsGone?.Invoke(node);
            return;
        }

        var at = entry.Index.Value - 1;
        if (at < _ghost.Count)
        {
            var known = _ghost[(int)at];
            if (known.IsKnown && (known.Term, known.Crc) == (entry.Term, crc))
                return;
            if (!known.IsKnown)
            {
                Remember((int)at, known with { Term = entry.Term, Crc = crc }, group, entry);
                return;
            }

            throw Disagree(node, group, entry, known);
        }

        _ghost.Add(default);
        Remember((int)at, new CommittedEntryDigest(entry.Term, crc, group.Node.Term), group, entry);
        if (entry.Term < group.Node.Term)
            world.Statistics.Sometimes("committed entry of an older term");
        world.Note("commits", node.Id, group.Id.Partition, entry.Index.Value, crc);
    }

    private static ViolationException Disagree(
        Node node,
        RaftReplica group,
        in LogEntry entry,
        CommittedEntryDigest? committed
    ) =>
        new(
            nameof(CommittedPrefixesAgree),
            $"node {node.Id} {group.Id} commits {entry.Kind} of term {entry.Term} at {entry.Index}, where {(committed is { } known ? $"one of term {known.Term}" : "none")} was committed"
        );

    private void Remember(int at, CommittedEntryDigest ghost, RaftReplica group, in LogEntry entry)
    {
        _ghost[at] = ghost;
        Compaction?.Committed(entry);
        _endOffset = Offset.Max(_endOffset, entry.EndOffset);
        if (
            entry.Kind == EntryKind.Configuration
            && RaftConfiguration.TryRead(entry.PayloadSpan, out var configuration)
        )
            Remember(entry.Index, configuration!);
        if (entry.Kind != EntryKind.Data)
            return;
        _batches.Add(entry.BaseOffset.Value, (ghost.Crc, entry.Index));
        var batch = new Records.RecordBatchHeader(entry.PayloadSpan);
        BatchCommitted?.Invoke(entry);
        if (
            batch.BaseSequence >= 0
            && !_idempotent.TryAdd((batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence), entry.BaseOffset.Value)
            && !MayRepeatBatches
        )
            throw new ViolationException(
                "IdempotentBatchesAppearOnce",
                $"{group.Id} producer {batch.ProducerId} sequence {batch.BaseSequence} at {entry.BaseOffset}"
            );
    }

    private void Remember(LogIndex index, RaftConfiguration configuration)
    {
        world.Statistics.Sometimes(configuration.IsJoint ? "joint configuration" : "configuration committed");
        if (
            index > _configurations[^1].Index
            && IsComplete
            && !Steps.Overlap(_configurations[^1].Configuration, configuration)
        )
            throw new ViolationException(
                "ConfigurationsOverlap",
                $"from {_configurations[^1].Configuration} to {configuration} at {index}: both can elect a leader"
            );
        _configurations.Add((index, configuration));
    }

    /// <summary>
    /// Returns a batch's CRC, which excludes the fields set by the leader, or a payload hash for other entries.
    /// </summary>
    private static uint ChecksumOf(in LogEntry entry)
    {
        if (entry.Kind == EntryKind.Data)
            return BinaryPrimitives.ReadUInt32BigEndian(entry.PayloadSpan[17..]);
        var hash = 2166136261u ^ (uint)entry.Kind;
        foreach (var value in entry.PayloadSpan)
            hash = (hash ^ value) * 16777619;
        return hash;
    }
}
