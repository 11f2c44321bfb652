namespace RaftLog.Client.Consuming;

/// <summary>The origin of a delivered batch, which a transaction needs to commit its offset.</summary>
/// <param name="Flow">The consumer that delivered the batch.</param>
/// <param name="Claims">The claims of the batch's <c>PartitionFetchState</c>.</param>
/// <param name="Start">The end offset of the previous batch.</param>
/// <param name="End">The offset after the batch's last record.</param>
internal readonly record struct BatchOrigin(ConsumerFlow Flow, BatchClaims Claims, long Start, long End);
