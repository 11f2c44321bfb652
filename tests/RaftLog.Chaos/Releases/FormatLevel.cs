namespace RaftLog.Chaos.Releases;

/// <summary>The format levels of the releases that added to <see cref="SampleData"/>.</summary>
internal static class FormatLevel
{
    /// <summary>Transactions, compaction, witnesses, users, ACLs, quotas and the KIP-848 group protocol.</summary>
    internal const int Transactions = 5;

    /// <summary>Tiered storage, backups, the write-ahead log, share groups and the schema registry.</summary>
    internal const int Tiering = 6;

    /// <summary>Mirrors, restored topics, failure reasons, and retention that waits for share groups.</summary>
    internal const int Mirrors = 8;
}
