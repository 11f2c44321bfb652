using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Writes the log with which a restored replica starts. The entries depend only on the manifest and its objects, so all
/// replicas get the same log. Blocks.
/// </summary>
/// <remarks>
/// A downloaded log has no transactions and no producers: aborted batches and markers become gaps, and the other
/// batches lose their producer. Nothing therefore depends on a marker that was not uploaded yet, or that compaction has
/// removed. A new replica replays these batches, and must not take another cluster's producers for local ones. A log
/// that starts after the objects gets the markers that they lack, and then forgets those producers, as in a promotion.
/// </remarks>
internal sealed class RestoredLogWriter
{
    /// <summary>Skips the terms that clients may have seen after the manifest was written.</summary>
    private const int SkippedTerms = 1000;

    private const long PendingBytesMax = 32 << 20;

    private readonly PartitionLog _log;
    private readonly PartitionManifest _manifest;
    private readonly PayloadPool _payloads;
    private readonly long _nowMs;
    private readonly byte[] _state;
    private readonly ImmutableArray<CutTransaction> _cutTransactions;

    /// <summary>
    /// Starts an empty log at the first object if the objects are downloaded, and otherwise after the last.
    /// </summary>
    internal RestoredLogWriter(
        PartitionLog log,
        PartitionManifest manifest,
        bool downloads,
        PayloadPool payloads,
        long nowMs
    )
    {
        (_log, _manifest, _payloads, _nowMs) = (log, manifest, payloads, nowMs);
        var source = manifest.Catalog.TrimmedTo(manifest.LogStart);
        var catalog = downloads
            ? RemoteCatalog.Empty
            : new RemoteCatalog
            {
                Rows = source.Rows,
                Epochs = source.Epochs,
                LocalStart = manifest.EndOffset,
                UploadedAtMs = manifest.TimeMs,
                CutTransactions = source.CutTransactions,
            };
        _cutTransactions = catalog.CutTransactions;
        _state = PartitionState.RestoredSnapshot(manifest.LogStart, catalog, manifest.Sections);

        var index = LogIndex.Max(manifest.Index, source.End.Index);
        var (term, offset) =
            downloads && source.Rows is [var first, ..]
                ? (source.Epochs.Rows[0].Term, first.Start.Offset)
                : (Term, manifest.EndOffset);
        log.ResetTo(
            new LogSnapshot
            {
                LastIndex = index,
                LastTerm = term,
                EndOffset = offset,
                Epochs = EpochTable.Empty.With(term, index, offset),
                State = _state,
            },
            nowMs
        );
    }

    /// <summary>The term in which the replica continues.</summary>
    internal Term Term => new(_manifest.Term.Value + SkippedTerms);

    /// <summary>
    /// Appends the records of a block. Offsets that the log has are skipped, so a download may be retried.
    /// </summary>
    /// <exception cref="StorageFailedException">The disk does not accept the entries.</exception>
    internal void Append(ReadOnlyMemory<byte> block, AbortedTransactions aborted)
    {
        foreach (var (entry, batch) in EncodedEntries.Read(block))
        {
            if (entry.RecordSpan == 0 || entry.EndOffset <= _log.EndOffset)
                continue;
            if (entry.Kind != EntryKind.Data || PartitionBackup.IsAborted(batch.Span, aborted))
            {
                AppendGap(entry.EndOffset, entry.Term);
                continue;
            }

            AppendGap(entry.BaseOffset, entry.Term);
            if (new RecordBatchHeader(batch.Span).IsControl)
            {
                AppendGap(entry.EndOffset, entry.Term);
                continue;
            }

            var payload = _payloads.Copy(batch.Span);
            RecordBatch.ClearProducer(payload.Span);
            Append(EntryKind.Data, entry.Term, entry.RecordSpan, entry.AppendTimeMs, payload);
        }

        while (_log.Flush())
            continue;
        if (_log.Failure is not null || _log.PendingBytes > PendingBytesMax)
            throw _log.Failure ?? new StorageFailedException(_log.Directory, "the disk is full");
    }

    /// <summary>Ends the log with further batches, a snapshot and an entry of the new term, and closes it.</summary>
    /// <exception cref="StorageFailedException">The log is not durable.</exception>
    internal void Finish(IEnumerable<byte[]> appended)
    {
        AppendGap(_manifest.NextOffset, Term);
        var markers = _cutTransactions.Select(each => ControlBatch.Build(each.ToMarker(_manifest.TimeMs), Offset.Zero));
        foreach (var batch in markers.Concat(appended))
        {
            RecordBatch.StampBaseOffset(batch, _log.EndOffset);
            RecordBatch.StampLeaderEpoch(batch, Term);
            Append(
                EntryKind.Data,
                Term,
                new RecordBatchHeader(batch).RecordsCount,
                _manifest.TimeMs,
                _payloads.Copy(batch)
            );
        }

        if (!_cutTransactions.IsEmpty)
            Append(EntryKind.Command, Term, 0, _manifest.TimeMs, _payloads.Copy(ClearProducersCommand.ToBytes()));
        if (_log.LastIndex >= _log.LastSegmentIndex)
            _log.Roll(_state, configuration: null, _nowMs);
        Append(EntryKind.NoOp, Term, 0, _manifest.TimeMs, payload: null);
        _log.Close();
        if (!_log.IsClosedDurably)
            throw new StorageFailedException(_log.Directory, "the restored log could not be made durable");
    }

    private void AppendGap(Offset end, Term term)
    {
        if (end > _log.EndOffset)
            Append(EntryKind.Gap, term, end - _log.EndOffset, _manifest.TimeMs, payload: null);
    }

    private void Append(EntryKind kind, Term term, long recordSpan, long appendTimeMs, Payload? payload)
    {
        if (_log.ShouldRollBefore(payload?.Length ?? 0, _nowMs))
            _log.Roll(_state, configuration: null, _nowMs);
        _log.Append([
            new LogEntry
            {
                Kind = kind,
                Index = _log.LastIndex + 1,
                Term = term,
                BaseOffset = _log.EndOffset,
                RecordSpan = recordSpan,
                AppendTimeMs = appendTimeMs,
                Payload = payload,
            },
        ]);
        payload?.Release();
    }
}
