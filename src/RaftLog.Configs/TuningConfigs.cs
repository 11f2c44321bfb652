using System.Collections.Frozen;
using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>
/// Dynamic Kafka broker configs that have no effect in RaftLog. Configs that tune Kafka's threads, buffers and tiered
/// storage are accepted, stored and reported, so that existing scripts keep working. Configs for security, client
/// limits or plugin classes are rejected, so that an operator does not assume they are enforced.
/// </summary>
internal static class TuningConfigs
{
    private const string StoredOnly = "Tunes Kafka internals. Stored and reported; RaftLog does not act on it.";

    private static readonly string[] RejectedPrefixes = ["listener.name.", "sasl.", "ssl."];

    private static readonly FrozenSet<string> Rejected = new[]
    {
        "config.providers",
        "cordoned.log.dirs",
        "max.connection.creation.rate",
        "max.connections.per.ip.overrides",
        "metric.reporters",
        "principal.builder.class",
    }.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>The accepted configs, with Kafka's types, defaults and bounds.</summary>
    internal static IEnumerable<ConfigDefinition> Definitions() =>
        Threads()
            .Concat(Cleaner())
            .Concat(Coordinators())
            .Concat(TieredStorage())
            .Select(static definition => definition.Dynamic());

    /// <summary>True for a dynamic Kafka config that RaftLog rejects.</summary>
    internal static bool IsRejected(string name) =>
        Rejected.Contains(name)
        || Array.Exists(RejectedPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static ConfigDefinition[] Threads() =>
        [
            Int("background.threads", 10, StoredOnly, 1),
            Int("num.io.threads", 8, StoredOnly, 1),
            Int("num.network.threads", 3, StoredOnly, 1),
            Int("num.recovery.threads.per.data.dir", 2, StoredOnly, 1),
            Int("num.replica.fetchers", 1, StoredOnly, 1),
        ];

    private static ConfigDefinition[] Cleaner() =>
        [
            Double("log.cleaner.io.buffer.load.factor", "0.9", StoredOnly),
            Int("log.cleaner.io.buffer.size", 524_288, StoredOnly, 0),
        ];

    private static ConfigDefinition[] Coordinators() =>
        [
            Int("group.consumer.assignment.interval.ms", 1000, StoredOnly, 0),
            Int("group.coordinator.cached.buffer.max.bytes", 1_048_588, StoredOnly, 524_288),
            Int("group.share.assignment.interval.ms", 1000, StoredOnly, 0),
            Int("group.streams.assignment.interval.ms", 1000, StoredOnly, 0),
            Int("share.coordinator.cached.buffer.max.bytes", 1_048_588, StoredOnly, 524_288),
            Boolean("transaction.partition.verification.enable", true, StoredOnly),
        ];

    private static ConfigDefinition[] TieredStorage() =>
        [
            Boolean("follower.fetch.last.tiered.offset.enable", false, StoredOnly),
            Int("remote.fetch.max.wait.ms", 500, StoredOnly, 1),
            Long("remote.list.offsets.request.timeout.ms", 30_000, StoredOnly, 1),
            Long("remote.log.index.file.cache.total.size.bytes", 1_073_741_824, StoredOnly, 1),
            Int("remote.log.manager.copier.thread.pool.size", 10, StoredOnly, 1),
            Long("remote.log.manager.copy.max.bytes.per.second", long.MaxValue, StoredOnly, 1),
            Int("remote.log.manager.expiration.thread.pool.size", 10, StoredOnly, 1),
            Long("remote.log.manager.fetch.max.bytes.per.second", long.MaxValue, StoredOnly, 1),
            Int("remote.log.manager.follower.thread.pool.size", 2, StoredOnly, 1),
            Int("remote.log.reader.threads", 10, StoredOnly, 1),
        ];
}
