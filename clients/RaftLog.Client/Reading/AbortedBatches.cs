using RaftLog.Records;

namespace RaftLog.Client.Reading;

/// <summary>
/// Identifies the batches of aborted transactions in one partition of a fetch response (KIP-98). The broker lists each
/// aborted transaction's first offset; the transaction ends at its producer's next abort marker.
/// </summary>
internal sealed class AbortedBatches(List<FetchResponse.AbortedTransaction> transactions)
{
    private readonly PriorityQueue<long, long> _ahead = new(
        transactions.Select(static t => (t.ProducerId, t.FirstOffset))
    );
    private readonly HashSet<long> _producers = [];

    /// <summary>Returns true if a batch is aborted. Call it for every batch in order, including markers.</summary>
    internal bool Includes(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        while (_ahead.TryPeek(out _, out var first) && first <= header.LastOffset.Value)
            _producers.Add(_ahead.Dequeue());
        if (ControlBatch.TryRead(batch, out var marker) && marker.Type == ControlRecordType.Abort)
            return _producers.Remove(header.ProducerId);
        return header.IsTransactional && _producers.Contains(header.ProducerId);
    }
}
