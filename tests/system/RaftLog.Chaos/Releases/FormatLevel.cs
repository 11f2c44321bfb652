using RaftLog.Client;

namespace RaftLog.Chaos.Releases;

/// <summary>The format levels of the releases that added to <see cref="SampleData"/>.</summary>
internal static class FormatLevel
{
    /// <summary>Transactions, compaction, witnesses, users, ACLs, quotas and the KIP-848 group protocol.</summary>
    internal const int Transactions = 5;

    /// <summary>Tiered storage, backups, the write-ahead log, share groups and the schema registry.</summary>
    internal const int Tiering = 6;

    /// <summary>
    /// Mirrors, and level 7's restored topics, failure reasons, retention that waits for share groups, and Protobuf's
    /// edition 2026.
    /// </summary>
    internal const int Mirrors = 8;

    /// <summary>Branches, and the offsets and subscriptions that name them.</summary>
    internal const int Branches = 9;

    /// <summary>Returns the cluster's level, and the highest level of the broker that responds.</summary>
    internal static async Task<FeatureDescription> DescribeAsync(string bootstrap)
    {
        await using var client = new RaftLogClient(bootstrap);
        return (await client.Admin.DescribeFeaturesAsync())["raftlog.format.level"];
    }
}
