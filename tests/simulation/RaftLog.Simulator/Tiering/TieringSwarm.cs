using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Simulator.Tiering;

/// <summary>Random tiered storage settings for a seed: tiny objects, pages and caches, and delays of seconds.</summary>
internal sealed class TieringSwarm(DeterministicRandom random)
{
    internal const string BackupId = "simulated";

    internal TieringSettings Settings { get; } =
        random.Chance(0.7)
            ? new() { Uploads = true, LocalRetentionBytes = random.Next(4000) }
            : new() { Uploads = true, LocalRetentionMs = random.Next(1500) };

    internal MemoryObjectStore Store { get; } = new();

    internal double FaultChance { get; } = random.Next(12) / 100.0;

    internal RemoteStorageOptions Options { get; } =
        new()
        {
            UploadInterval = TimeSpan.FromMilliseconds(100 + random.Next(1200)),
            DeleteDelay = TimeSpan.FromMilliseconds(500 + random.Next(1000)),
            RequestTimeout = TimeSpan.FromMilliseconds(100),
            ObjectBytes = random.Chance(0.6) ? 3000 + random.Next(4000) : 200_000,
            BlockBytes = 300 + random.Next(2000),
            CacheBytes = 4000 + random.Next(60_000),
            PageRows = 2 + random.Next(random.Chance(0.6) ? 2 : 20),
        };

    internal RemoteStorage Open(Node node, TimeProvider time) =>
        new(Store, Options, new NodeId(node.Id), time, node.Errors) { BackupId = BackupId };
}
