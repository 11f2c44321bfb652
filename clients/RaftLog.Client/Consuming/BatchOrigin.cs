namespace RaftLog.Client.Consuming;

/// <summary>Where a batch in the program's hands comes from, for a transaction that takes its offset.</summary>
/// <param name="Flow">Its consumer.</param>
/// <param name="Claims">Those of its passage.</param>
/// <param name="Start">Where the batch before it ended.</param>
/// <param name="End">The offset behind its last record.</param>
internal readonly record struct BatchOrigin(ConsumerFlow Flow, BatchClaims Claims, long Start, long End);
