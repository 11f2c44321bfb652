using RaftLog.Primitives;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tiering;

/// <summary>A replica's local log, as the source of uploads. Thread-safe unless noted.</summary>
internal sealed class TieredLog(
    ReplicatedLog log,
    ReplicatedCommands commands,
    ConfirmedReads reads,
    MissingSegments missing,
    IPartitionState state,
    RemoteState remote,
    ReplicaCompactionTracker tracker,
    ReplicaCompactor compactor,
    AbortedScan aborted,
    ClockGuard clock
)
{
    internal PartitionLog Store => log.Store;

    internal long NowMs => log.NowMs;

    internal IPartitionState State => state;

    internal RemoteState Remote => remote;

    internal AbortedScan Aborted => aborted;

    internal CompactionProgress CompactionProgress => compactor.Progress;

    /// <summary>The offsets up to which the log is compacted, and free of tombstones. Pump only.</summary>
    internal (Offset End, Offset Horizon) Cleaned => (tracker.CleanedEnd, CompactionProgress.Complete.Horizon);

    internal void ReportCorruption(LogCorruption corruption) => log.ReportCorruption(corruption);

    internal Task<Offset?> ConfirmReadAsync() => reads.ConfirmAsync();

    internal TieredRetention RetentionOf(RemoteCatalog catalog) =>
        new(catalog, Store.SegmentBoundaries, Store.EndOffset, clock.IfTrusted(NowMs));

    /// <summary>
    /// Runs <paramref name="decide"/> on the pump, and appends the command that it returns, if any. Completes when the
    /// command, and the state that was read, are committed.
    /// </summary>
    /// <exception cref="UploadBlockedException">The term has ended, or the disk accepts no command.</exception>
    internal async Task RunAsync(Term term, Func<byte[]?> decide)
    {
        var isInTerm = false;
        if (!await commands.SubmitAsync(_ => (isInTerm = log.Term == term) ? decide() : null) || !isInTerm)
            throw new UploadBlockedException("The leader is changing, or cannot write to its log.");
    }

    /// <inheritdoc cref="MissingSegments.MayExistElsewhere"/>
    internal async Task<bool> MayOthersHaveOlderSegmentsAsync(Term term)
    {
        var mayExist = true;
        await RunAsync(term, () =>
        {
            mayExist = missing.MayExistElsewhere;
            return null;
        });
        return mayExist;
    }

    /// <summary>
    /// Describes the current state. Returns null if the replica skipped corrupt entries, and so may have an outdated
    /// catalog or wrong transaction outcomes. Pump only.
    /// </summary>
    internal PartitionManifest? Capture(Offset logStart, bool withSections) =>
        log.Replayer.LacksEntries(Store.FirstIndex, Store.LastIndex + 1)
        || tracker.HasMissedCompaction
        || state.HasUndecidedTransactions
            ? null
            : new(
                log.Term,
                Store.LastIndex,
                NowMs,
                logStart,
                log.HighWatermark,
                remote.Catalog,
                withSections ? state.ToBackup() : []
            );
}
