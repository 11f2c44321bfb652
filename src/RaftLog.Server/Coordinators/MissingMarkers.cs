using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// Finds transactions that have ended although a load met no marker. An old commit marker goes together with the last of its records, which the load,
/// or the filling of this replica, may have read before. Such records are superseded, and must not stay pending.
/// </summary>
/// <param name="lastStableOffset">As of the load's end offset: no open transaction has a batch below it.</param>
internal sealed class MissingMarkers(Offset lastStableOffset)
{
    private readonly Dictionary<long, short> _epochs = [];

    /// <summary>After the last batch: an abort for each of them.</summary>
    internal IEnumerable<TransactionMarker> Aborts =>
        _epochs.Select(static row => new TransactionMarker(ControlRecordType.Abort, row.Key, row.Value, CoordinatorEpoch: -1, TimestampMs: -1));

    /// <summary>Takes in the next batch.</summary>
    internal void Note(in RecordBatchHeader header)
    {
        if (!header.IsTransactional || header.RecordsCount == 0) return;
        if (header.IsControl || header.BaseOffset >= lastStableOffset) _epochs.Remove(header.ProducerId);
        else _epochs[header.ProducerId] = header.ProducerEpoch;
    }
}
