using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// Finds completed transactions whose marker the loader did not see. Compaction removes an old commit marker together
/// with the transaction's last remaining record. The loader, or a replica that was catching up, may have read the
/// records before they were removed. Such records are superseded, and must not stay pending.
/// </summary>
/// <param name="lastStableOffset">
/// The last stable offset as of the load's end offset. No open transaction has a batch below it.
/// </param>
internal sealed class MissingMarkers(Offset lastStableOffset)
{
    private readonly Dictionary<long, short> _epochs = [];

    /// <summary>An abort marker for each such transaction. Valid after the last batch.</summary>
    internal IEnumerable<TransactionMarker> Aborts =>
        _epochs.Select(static row => new TransactionMarker(
            ControlRecordType.Abort,
            row.Key,
            row.Value,
            CoordinatorEpoch: -1,
            TimestampMs: -1
        ));

    /// <summary>Processes the next batch's header.</summary>
    internal void Track(in RecordBatchHeader header)
    {
        if (!header.IsTransactional || header.RecordsCount == 0)
            return;
        if (header.IsControl || header.BaseOffset >= lastStableOffset)
            _epochs.Remove(header.ProducerId);
        else
            _epochs[header.ProducerId] = header.ProducerEpoch;
    }
}
