namespace RaftLog.Server.Observability;

/// <summary>What a scrape reads of one transaction coordinator.</summary>
/// <param name="Ids">Transactional ids that it remembers.</param>
/// <param name="Open">Transactions that are ongoing or lack markers.</param>
/// <param name="OldestAgeMs">Since the first of these began; 0 without any.</param>
internal readonly record struct TransactionSample(int Ids, int Open, long OldestAgeMs);
