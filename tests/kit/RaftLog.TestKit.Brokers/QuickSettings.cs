using RaftLog.Configs;
using RaftLog.Server.Configuration;

namespace RaftLog.TestKit.Brokers;

/// <summary>Settings that save CPU time and waiting in tests that do not depend on the defaults.</summary>
internal static class QuickSettings
{
    /// <summary>Gives the coordinators' topics 3 partitions instead of 50. Each partition is a Raft group.</summary>
    internal static void UseSmallInternalTopics(this BrokerOptions options)
    {
        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "3";
        options.Transactions[BrokerConfigs.TransactionStateLogNumPartitions] = "3";
    }

    /// <summary>Makes members of consumer and share groups send a heartbeat every 500 ms instead of 5 s.</summary>
    internal static void UseFrequentHeartbeats(this BrokerOptions options)
    {
        foreach (var type in (string[])["consumer", "share"])
        {
            options.Groups[$"group.{type}.min.heartbeat.interval.ms"] = "500";
            options.Groups[$"group.{type}.heartbeat.interval.ms"] = "500";
        }
    }
}
