using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Transactions;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Appends another cluster's batches at their own offsets, and promotes the partition once its topic is no longer
/// mirrored (ADR 0041). Public members are thread-safe; the others run on the pump.
/// </summary>
/// <remarks>
/// A step takes several entries, and a failover may keep only the first few. Each sequence is therefore ordered so that
/// the next leader can continue after any entry.
/// </remarks>
public sealed class PartitionMirror
{
    private readonly PublishedPartition _partition;
    private readonly RaftNode _node;
    private readonly ReplicatedLog _log;
    private readonly ReplicaPump _pump;
    private readonly ReplicatedCommands _commands;
    private readonly PartitionTrims _trims;
    private readonly ILogAppender _appender;
    private readonly PartitionState _state;
    private readonly ProduceAdmission _admission;
    private readonly PayloadPool _payloads;
    private volatile CompactionLimit? _compactionLimit;

    internal PartitionMirror(
        PublishedPartition partition,
        RaftNode node,
        ReplicatedLog log,
        ReplicaPump pump,
        ReplicatedCommands commands,
        PartitionTrims trims,
        ILogAppender appender,
        PartitionState state,
        ProduceAdmission admission,
        PayloadPool payloads
    )
    {
        (_partition, _node, _log, _pump, _commands) = (partition, node, log, pump, commands);
        (_trims, _appender, _state, _admission, _payloads) = (trims, appender, state, admission, payloads);
    }

    /// <summary>The state, including uncommitted commands.</summary>
    public MirrorState State => _state.Mirror.State;

    internal bool IsPromotionDue => State.AwaitsPromotion && !_partition.Settings.IsMirrored;

    private Offset End => _node.EndOffset;

    /// <summary>Returns the position to copy from; null unless this replica leads a mirrored partition.</summary>
    public Task<MirrorPosition?> ReadPositionAsync() => _pump.QueryAsync(Position, static () => null);

    /// <summary>Appends a range, and takes ownership of its payload references.</summary>
    /// <returns>
    /// The next position, before the range is committed. Null if only a part of the range was appended, or none.
    /// </returns>
    public async Task<MirrorPosition?> AppendAsync(MirroredRange range)
    {
        try
        {
            return await _pump.QueryAsync(() => TryAppend(range) ? Position() : null, static () => null);
        }
        finally
        {
            foreach (var batch in range.Batches)
                batch.Release();
        }
    }

    /// <summary>Deletes copied records, unless the copy has ended. Returns false if the trim is not appended.</summary>
    public Task<bool> TrimAsync(Offset start) =>
        _pump.QueryAsync(
            () => Position() is { State.Phase: MirrorPhase.Copying } && TryTrim(Offset.Min(start, End)),
            static () => false
        );

    /// <summary>Lets this replica compact a part of the copy. It compacts nothing before the first call.</summary>
    public void LimitCompaction(CompactionLimit limit) => _compactionLimit = limit;

    /// <summary>Completes when all appended entries are committed, or this replica no longer leads.</summary>
    public Task WaitForCommitAsync() => _commands.SubmitAsync(static _ => null);

    /// <summary>Ends the copy permanently, unless it has advanced beyond the position.</summary>
    public Task FailAsync(MirrorPosition position, string reason) =>
        _commands.SubmitAsync(_ =>
            IsAt(position)
                ? _state.Mirror.CommandFor(State with { Phase = MirrorPhase.Failed, Failure = reason })
                : null
        );

    /// <summary>Lists the base offset of each open transaction's last batch; null if the copy has moved.</summary>
    public Task<List<Offset>?> ListOpenTransactionsAsync(MirrorPosition position) =>
        _pump.QueryAsync(() => IsAt(position) ? ListOpenTransactions() : null, static () => null);

    /// <summary>Commits all open transactions without markers, unless the copy has moved.</summary>
    /// <returns>The next position, or null.</returns>
    public Task<MirrorPosition?> CommitOpenTransactionsAsync(MirrorPosition position) =>
        _pump.QueryAsync(
            () => IsAt(position) && TryPropose(ClearProducersCommand.ToBytes()) ? Position() : null,
            static () => null
        );

    /// <summary>Lists the transactions that the promotion has aborted, while the replica has them in memory.</summary>
    public AbortedTransactions ListAbortedByPromotion()
    {
        var (state, status) = (State, _partition.Status);
        return state.AbortedCount == 0 || AbortedScan.IsEvicted(status, state.CopiedEnd)
            ? AbortedTransactions.None
            : status.AbortedBetween(state.CopiedEnd, state.CopiedEnd);
    }

    /// <summary>Returns the offset below which the leader may compact.</summary>
    internal Offset CompactableEnd(CompactionSettings settings) =>
        _partition.Settings.IsMirrored ? _compactionLimit?.EndFor(settings) ?? Offset.Zero : End;

    /// <summary>Takes the remaining steps of a promotion that is due. A refused step is repeated on a tick.</summary>
    internal void Promote()
    {
        if (!IsPromotionDue || !_log.CanServe)
            return;
        List<TransactionMarker> aborts = [.. _state.AbortOpenTransactions(_log.NowMs)];
        if (
            (
                State.Phase == MirrorPhase.Promoting
                || TrySet(State with { Phase = MirrorPhase.Promoting, CopiedEnd = End, AbortedCount = aborts.Count })
            )
            && aborts.TrueForAll(TryAppendMarker)
            && TryPropose(ClearProducersCommand.ToBytes())
        )
            TrySet(State with { Phase = MirrorPhase.Promoted });
    }

    private MirrorPosition? Position() =>
        _log.CanServe && _partition.Settings.IsMirrored && _state.Mirror.IsReadOnly(isTopicMirrored: true, End)
            ? new(_node.Term, _state.PendingLogStartOffset, End, State, _state.Mirror.LastBatch)
            {
                HasOpenTransaction = _state.Producers.FirstInTransaction is not null,
            }
            : null;

    private List<Offset> ListOpenTransactions()
    {
        List<Offset> lastBatches = [];
        for (var producer = _state.Producers.FirstInTransaction; producer is not null; producer = producer.Next)
            lastBatches.Add(producer.TransactionLastOffset);
        return lastBatches;
    }

    private bool IsAt(MirrorPosition position) =>
        Position() is { State.Phase: <= MirrorPhase.Copying } current
        && (current.Term, current.End) == (position.Term, position.End);

    private bool TryAppend(MirroredRange range)
    {
        var bytes = range.Batches.Sum(static batch => batch.Length);
        if (!IsAt(range.From) || (bytes > 0 && (!_admission.HasSpace || _admission.IsBacklogged(bytes))))
            return false;

        // The epoch precedes its batches. An epoch that lagged behind them would look like a truncated source.
        var next = range.State with { Phase = MirrorPhase.Copying };
        return (next == State || TrySet(next))
            && TryEndOvertakenTransactions(range)
            && range.Batches.All(TryCopy)
            && TrySkipTo(range.End)
            && TryTrim(Offset.Min(range.SourceStart, End));
    }

    /// <summary>
    /// The source may have deleted the markers of open transactions before they were copied. Their records are trimmed
    /// too. The deleted offsets take abort markers as far as they suffice, because a mirror of this partition sees no
    /// commands.
    /// </summary>
    private bool TryEndOvertakenTransactions(MirroredRange range)
    {
        var gapEnd = Offset.Min(
            range.SourceStart,
            range.Batches is [var first, ..] ? new RecordBatchHeader(first.Span).BaseOffset : range.End
        );
        if (gapEnd <= End || _state.Producers.FirstInTransaction is null)
            return true;
        if (!TryTrim(End))
            return false;
        while (_state.Producers.FirstInTransaction is { } producer)
        {
            if (!(End < gapEnd - 1 ? TryAbort(producer) : TryEndLast(producer)))
                return false;
        }

        return true;

        // The command precedes the last offset, so that a later leader still finds a gap if transactions are left.
        bool TryEndLast(ProducerStateEntry producer) =>
            TryPropose(ClearProducersCommand.ToBytes()) && TryAbort(producer);
    }

    private bool TryCopy(Payload batch)
    {
        if (!TrySkipTo(new RecordBatchHeader(batch.Span).BaseOffset))
            return false;
        batch.AddReference();
        return TryAppendBatch(batch);
    }

    private bool TryAbort(ProducerStateEntry producer) => TryAppendMarker(producer.Describe().ForcedAbort(_log.NowMs));

    private bool TryAppendMarker(TransactionMarker marker) =>
        TryAppendBatch(_payloads.Copy(ControlBatch.Build(marker, End)));

    /// <summary>Takes ownership of one reference to a batch whose base offset is the log end offset.</summary>
    private bool TryAppendBatch(Payload batch)
    {
        var (length, span) = (batch.Length, new RecordBatchHeader(batch.Span).LastOffsetDelta + 1L);
        RecordBatch.StampLeaderEpoch(batch.Span, _node.Term);
        if (_appender.Propose(EntryKind.Data, span, _log.NowMs, batch, out _) != ProposeResult.Accepted)
            return false;
        batch.IsValidatedBatch = true;
        _admission.Appended(length);
        return true;
    }

    private bool TrySkipTo(Offset offset) =>
        offset == End
        || _appender.Propose(EntryKind.Gap, offset - End, _log.NowMs, payload: null, out _) == ProposeResult.Accepted;

    private bool TryTrim(Offset start) =>
        start <= _state.PendingLogStartOffset
        || (_commands.AcceptsCommands && TryPropose(_trims.Begin(start, "the mirror's source has deleted them")));

    private bool TrySet(MirrorState state) => TryPropose(_state.Mirror.CommandFor(state));

    private bool TryPropose(byte[] command) => _commands.TryPropose(command) is not null;
}
