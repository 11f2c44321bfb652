namespace RaftLog.Server.Observability;

/// <summary>One transaction coordinator's state at the time of a scrape.</summary>
/// <param name="Ids">The number of known transactional ids.</param>
/// <param name="Open">Transactions that are ongoing or lack markers.</param>
/// <param name="OldestAgeMs">The age of the oldest open transaction, or 0 if there is none.</param>
internal readonly record struct TransactionSample(int Ids, int Open, long OldestAgeMs);
