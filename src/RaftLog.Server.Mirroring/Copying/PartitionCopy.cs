using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>The request that a <see cref="PartitionCopy"/> needs next.</summary>
internal enum CopyStep
{
    /// <summary>None, until the position is read from the local partition.</summary>
    ReadPosition,

    /// <summary>OffsetForLeaderEpoch.</summary>
    CheckEpoch,

    /// <summary>A fetch of the last copied batch.</summary>
    CheckBatch,

    Fetch,

    /// <summary>ListOffsets, because the fetch offset is out of range.</summary>
    FindRange,
}

/// <summary>
/// The copying of one partition from one source leader. A change of either leader replaces the instance, and every
/// error restarts it, so the logs are compared whenever the source may have changed. Used only by its fetcher.
/// </summary>
internal sealed class PartitionCopy(
    string sourceName,
    Partition local,
    SourcePartition source,
    CopyProgress progress,
    MirrorServices services
)
{
    private const int RenewalsPerDeleteRetention = 4;
    private const long RenewalMsMin = 10_000;

    /// <summary>A partition that is being appended to stores its time of completeness this often.</summary>
    private const long BusyRenewalMs = 60_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(2);

    private readonly MarkerlessCommits _markers = new(local.Mirror, source, services.Time);
    private MirrorPosition _position = new(Term.None, Offset.Zero, Offset.Zero, MirrorState.None, default);
    private Offset _sourceStart;
    private (long At, TimeSpan Delay) _retry;
    private int _failures;

    internal Partition Local => local;

    internal SourcePartition Source => source;

    internal CopyStep Step { get; private set; }

    /// <summary>The fetcher's round in which the partition last got records. Lower rounds go first.</summary>
    internal long ServedIn { get; set; }

    /// <summary>Called when an error suggests that the source's metadata has changed.</summary>
    internal required Action RefreshMetadata { get; init; }

    internal bool IsDue => services.Time.GetElapsedTime(_retry.At) >= _retry.Delay;

    internal int CopiedEpoch => _position.State.SourceEpoch;

    internal bool LacksMarkers => Step == CopyStep.Fetch && _markers.IsDueAt(_position);

    /// <summary>A full disk cannot wait for the trims that the controller sends with a checkpoint.</summary>
    private bool AwaitsCheckpoints => local.StorageShortage is null;

    private Offset FetchOffset => Offset.Max(_position.End, _sourceStart);

    /// <summary>Raising the config does not bring back the tombstones that the source has removed meanwhile.</summary>
    private long? DeleteRetentionMs => new[] { ConfiguredDeleteRetentionMs, _position.State.DeleteRetentionMs }.Min();

    private long? ConfiguredDeleteRetentionMs => local.Settings.Compaction?.DeleteRetentionMs;

    internal async Task ReadPositionAsync()
    {
        if (await local.Mirror.ReadPositionAsync() is not { State.Phase: <= MirrorPhase.Copying } position)
        {
            Restart();
            return;
        }

        (_position, _sourceStart) = (position, Offset.Zero);

        // The source may be lost, and a later leader must be able to report when the copy was last complete.
        if (Renewed(afterMs: RenewalMsMin) is var renewed && renewed != position.State)
            _position = await local.Mirror.AppendAsync(new(position, position.End, []) { State = renewed }) ?? position;
        if (source.Leader.Epoch >= 0 && source.Leader.Epoch < CopiedEpoch)
            Block(
                Problems.SourceBehind("The source reports a lower leader epoch than that of the copied records."),
                isTransient: true
            );
        else
            Step = CopiedEpoch >= 0 ? CopyStep.CheckEpoch : StepAfterEpoch();
    }

    internal void EpochFound(OffsetForLeaderEpochResponse.EpochEndOffset? found)
    {
        if (found is not { ErrorCode: ErrorCode.None })
            Block(found?.ErrorCode, AclOperation.Describe);
        else if (
            SourceHistory.CheckEpoch(_position, found.LeaderEpoch, found.EndOffset, DeleteRetentionMs is not null) is
            { } reason
        )
            Fail(reason);
        else
            Step = StepAfterEpoch();
    }

    internal void RangeFound(
        ListOffsetsResponse.ListOffsetsPartitionResponse? start,
        ListOffsetsResponse.ListOffsetsPartitionResponse? end
    )
    {
        if (start is not { ErrorCode: ErrorCode.None })
            Block(start?.ErrorCode, AclOperation.Describe);
        else if (end is not { ErrorCode: ErrorCode.None })
            Block(end?.ErrorCode, AclOperation.Describe);
        else if (start.Offset > FetchOffset.Value)
            (_sourceStart, Step) = (new Offset(start.Offset), CopyStep.Fetch);
        else if (SourceHistory.CheckEnd(_position, end.Offset) is { } reason)
            Fail(reason);
        else
            Block(ErrorCode.OffsetOutOfRange, AclOperation.Read);
    }

    internal (SourcePartition Partition, Offset From, int BytesMax) NextFetch(int bytesMax) =>
        Step == CopyStep.CheckBatch
            ? (source, _position.LastBatch.LastOffset, _position.LastBatch.Length)
            // A full disk still follows the source's trims, because nothing else frees it.
            : (source, FetchOffset, local.StorageShortage is null ? bytesMax : 1);

    /// <summary>True if the source has records at the offset that was fetched.</summary>
    internal bool IsBehind(FetchResponse.PartitionData? fetched) =>
        fetched is { ErrorCode: ErrorCode.None }
        && (Step == CopyStep.CheckBatch ? _position.LastBatch.LastOffset : FetchOffset).Value < fetched.HighWatermark;

    /// <param name="fetched">The partition's part of the response.</param>
    /// <param name="sentAtMs">The time of the request.</param>
    internal Task FetchedAsync(FetchResponse.PartitionData? fetched, long sentAtMs)
    {
        // A tiered RaftLog source reports no high watermark while it withholds a partition's records.
        if (fetched is { ErrorCode: ErrorCode.None, HighWatermark: < 0 })
            return Task.CompletedTask;
        if (fetched is { ErrorCode: ErrorCode.None } && Step == CopyStep.Fetch)
            return AppendAsync(fetched, sentAtMs);
        if (fetched is { ErrorCode: ErrorCode.None })
            CheckBatch(fetched);
        else if (fetched?.ErrorCode == ErrorCode.OffsetOutOfRange)
            Step = Step == CopyStep.CheckBatch ? CopyStep.Fetch : CopyStep.FindRange;
        else
            Block(fetched?.ErrorCode, AclOperation.Read);
        return Task.CompletedTask;
    }

    internal async Task CommitWithoutMarkersAsync(SourceLeaders leaders, CancellationToken ct) =>
        _position = await _markers.TryCommitAsync(_position, leaders, ct) ?? _position;

    internal void Block(MirrorProblem problem, bool isTransient)
    {
        progress.Blocked(problem, services.NowMs, isTransient);
        if (isTransient)
            RefreshMetadata();
        Restart();
    }

    private void Block(ErrorCode? error, AclOperation operation) =>
        Block(
            SourceException.Describe(error ?? ErrorCode.UnknownServerError, operation),
            isTransient: error != ErrorCode.TopicAuthorizationFailed
        );

    private void Restart()
    {
        Step = CopyStep.ReadPosition;
        _retry = (services.Time.GetTimestamp(), ExponentialBackoff.Delay(RetryDelay, RetryDelayMax, ++_failures));
    }

    private CopyStep StepAfterEpoch() =>
        _position.LastBatch.Length > 0 && _position.LastBatch.LastOffset >= _position.Start
            ? CopyStep.CheckBatch
            : CopyStep.Fetch;

    private void Fail(string reason)
    {
        progress.Interrupted();
        Restart();

        // The fetcher's other partitions do not wait for this partition's quorum.
        _ = local.Mirror.FailAsync(_position, reason);
    }

    private void CheckBatch(FetchResponse.PartitionData fetched)
    {
        var records = fetched.Records.Bytes;
        if (records.Length >= RecordBatchHeader.Bytes)
        {
            if (SourceHistory.CheckBatch(_position.LastBatch, new RecordBatchHeader(records.Span)) is { } reason)
                Fail(reason);
            else
                Step = CopyStep.Fetch;
        }
        else if (fetched.HighWatermark <= _position.LastBatch.LastOffset.Value)
        {
            BlockOnLowWatermark();
        }
    }

    private void BlockOnLowWatermark() =>
        Block(Problems.SourceBehind("The source's high watermark is below the end of the copy."), isTransient: true);

    private async Task AppendAsync(FetchResponse.PartitionData fetched, long sentAtMs)
    {
        // A partition that cannot store the next batch must still report how much it lacks.
        progress.Saw(fetched.HighWatermark, sentAtMs);
        var hasSpace = local.StorageShortage is null;
        var range = FetchedRange.Read(
            hasSpace ? fetched.Records.Bytes : default,
            _position.End,
            FetchOffset,
            services.BatchBytesMax
        );
        if (FindDivergence(range) is { } reason)
        {
            Fail(reason);
            return;
        }

        if (!await TryAppendAsync(range, fetched))
            Restart();
        else if ((hasSpace ? range.Problem : Problems.NoSpace) is { } problem)
            Block(problem, isTransient: false);
        else if (fetched.HighWatermark < _position.End.Value)
            BlockOnLowWatermark();
        else
            Succeed(fetched, sentAtMs);
    }

    private void Succeed(FetchResponse.PartitionData fetched, long sentAtMs)
    {
        _failures = 0;
        _markers.Observe(_position, fetched);
        progress.Fetched(local.Status.HighWatermark.Value, fetched.HighWatermark, sentAtMs);
    }

    private string? FindDivergence(FetchedRange range)
    {
        if (range.Overlaps)
            return SourceHistory.OtherRecords(range.End - 1);
        return range.IsCompacted && KeepsRecords() && DeleteRetentionMs is { } retentionMs
            ? SourceHistory.CheckCompaction(_position, services.NowMs - InSyncAtMs(), retentionMs)
            : null;
    }

    /// <summary>False if the next append leaves none of the records that were copied earlier.</summary>
    private bool KeepsRecords() => _position.End > Offset.Max(_position.Start, _sourceStart);

    private long InSyncAtMs() => Math.Max(_position.State.InSyncAtMs, progress.CompleteAtMs ?? 0);

    /// <summary>
    /// Returns the state with the last time of completeness, if the stored time is sufficiently older.
    /// </summary>
    private MirrorState Renewed(long afterMs) =>
        _position.State is { Phase: MirrorPhase.Copying } state
        && progress.CompleteAtMs is { } atMs
        && (atMs - state.InSyncAtMs > afterMs || (!state.WasComplete && atMs >= state.InSyncAtMs))
            ? InSyncAt(atMs, wasComplete: true)
            : _position.State;

    private MirrorState InSyncAt(long atMs, bool wasComplete) =>
        _position.State with
        {
            InSyncAtMs = atMs,
            WasComplete = wasComplete,
            DeleteRetentionMs = ConfiguredDeleteRetentionMs,
        };

    private async Task<bool> TryAppendAsync(FetchedRange range, FetchResponse.PartitionData fetched)
    {
        var before = _position;

        // A start within a batch is no place to continue from, so only an empty log is followed without a batch.
        var isEmptied = FetchOffset > range.End && fetched.HighWatermark == FetchOffset.Value;
        var (end, start) = (
            isEmptied ? FetchOffset : range.End,
            before.StartFor(Offset.Max(_sourceStart, new Offset(fetched.LogStartOffset)), AwaitsCheckpoints)
        );
        var isIdle = end == before.End && Offset.Min(start, end) <= before.Start;

        // An idle partition stays quiesced, unless the age of its tombstones matters.
        var idleRenewalMs = (DeleteRetentionMs / RenewalsPerDeleteRetention) + RenewalMsMin ?? long.MaxValue;
        var state = Renewed(isIdle ? idleRenewalMs : Math.Min(idleRenewalMs, BusyRenewalMs));
        if (isIdle && state == before.State)
            return true;
        if (!isIdle && !KeepsRecords() && (state.Phase == MirrorPhase.None || DeleteRetentionMs is not null))
            state = InSyncAt(services.NowMs, wasComplete: false);
        var after = await local.Mirror.AppendAsync(
            new MirroredRange(before, end, range.Batches.ConvertAll(batch => services.Payloads.Copy(batch.Span)))
            {
                SourceStart = start,
                State = state with
                {
                    SourceEpoch = isEmptied ? -1 : range.Epoch ?? state.SourceEpoch,
                    HasGaps = state.HasGaps || range.HasGaps,
                },
            }
        );
        if (after is null)
            return false;
        if (before.State.Phase == MirrorPhase.Copying && _sourceStart > before.End && end > before.End)
            MirrorLog.Overtaken(services.Logger, sourceName, before.End, _sourceStart - 1, source.Name);
        _position = after;
        return true;
    }
}
