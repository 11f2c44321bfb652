using RaftLog.Client.Transactions;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>A producer's options without its types, checked.</summary>
/// <param name="Linger">How long a batch waits for more records.</param>
/// <param name="BatchBytes">How large it grows.</param>
/// <param name="DeliveryTimeout">How long it is tried.</param>
/// <param name="DisposeTimeout">How long its end waits for what is on its way.</param>
/// <param name="Batches">How it is written.</param>
/// <param name="Transactions">Null for a producer without them.</param>
/// <param name="RequestBytesMax">The size above which a batch is not sent; null for the leader's limit.</param>
/// <param name="UncheckedBytesMax">The size above which the leader is asked for its limit.</param>
internal sealed record ProducerSettings(
    TimeSpan Linger, int BatchBytes, TimeSpan DeliveryTimeout, TimeSpan DisposeTimeout, RecordBatchOptions Batches, TransactionSettings? Transactions = null,
    int? RequestBytesMax = null, int UncheckedBytesMax = int.MaxValue)
{
    internal KeyPartitioner Partitioner { get; init; } = KeyPartitioner.Default;
}
