using RaftLog.Client.Producing.Transactions;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>The validated, non-generic producer options.</summary>
/// <param name="Linger">The time that a batch waits for more records.</param>
/// <param name="BatchBytes">The maximum batch size.</param>
/// <param name="DeliveryTimeout">The time limit for delivering a batch.</param>
/// <param name="DisposeTimeout">The maximum wait for pending records on dispose.</param>
/// <param name="Batches">The batch encoding options.</param>
/// <param name="Transactions">Null for a non-transactional producer.</param>
/// <param name="RequestBytesMax">The size above which a batch is not sent; null for the leader's limit.</param>
/// <param name="UncheckedBytesMax">The size above which the leader is asked for its limit.</param>
internal sealed record ProducerSettings(
    TimeSpan Linger,
    int BatchBytes,
    TimeSpan DeliveryTimeout,
    TimeSpan DisposeTimeout,
    RecordBatchOptions Batches,
    TransactionSettings? Transactions = null,
    int? RequestBytesMax = null,
    int UncheckedBytesMax = int.MaxValue
)
{
    internal KeyPartitioner Partitioner { get; init; } = KeyPartitioner.Default;

    internal TimeSpan FlushFailureRetention { get; init; }
}
