using RaftLog.Replication;
using RaftLog.Replication.Settings;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Disks;

namespace RaftLog.Simulator;

/// <summary>The broker and topic settings that follow from a seed.</summary>
internal static class BrokerSettings
{
    internal const int TickMs = 50;

    internal static ReplicationOptions Replication(Swarm swarm, IDisk disk) =>
        swarm.Disks?.Apply(Options(swarm), disk) ?? swarm.Compaction?.Apply(Options(swarm)) ?? Options(swarm);

    internal static PartitionSettings Partition(Swarm swarm, int group) =>
        swarm.Compaction?.Apply(Settings(swarm, group)) ?? Settings(swarm, group);

    private static ReplicationOptions Options(Swarm swarm) =>
        new()
        {
            CheckpointInterval = TimeSpan.FromSeconds(1),
            ClosesInParallel = false,
            DrainRoundsMax = int.MaxValue,
            TickInterval = TimeSpan.FromMilliseconds(TickMs),
            FreeDiskBytesMin = 0,
            MaintenanceInterval = TimeSpan.FromSeconds(swarm.Tiering is null ? 2 : 0.2),
            QuiesceAfter = TimeSpan.FromMilliseconds(swarm.QuiesceAfterMs),
            ScrubBytesPerSecond = swarm.Scrubs ? 8 << 20 : 0,
            ScrubInterval = TimeSpan.FromSeconds(1),
            SlowDiskThreshold = swarm.HasFlakyDisks ? new StorageOptions().SlowDiskThreshold : TimeSpan.Zero,
            StateIntervalBytes = swarm.StateIntervalBytes,

            // Effectively disables producer.id.expiration.ms, so that retries are still deduplicated after the clock
            // jumps by years.
            ProducerExpiration = TimeSpan.FromDays(200_000),
            TuneRaft = options =>
                options with
                {
                    MaxInflightMessages = swarm.MaxInflight,
                    MaxAppendBytes = swarm.MaxAppendBytes,
                    SnapshotChunkBytes = swarm.ChunkBytes,
                    MinimizesHeartbeats = swarm.WalBytes > 0,
                },
        };

    private static PartitionSettings Settings(Swarm swarm, int group) =>
        new()
        {
            SegmentBytes = swarm.SegmentBytes,
            IndexIntervalBytes = 512,
            Tiering = swarm.Tiering?.Settings ?? default,
            MinInSyncReplicas = swarm.MinInSync,
            SyncsBeforeAck = !swarm.MemoryGroups[group],

            // A node can start with a clock that is years ahead, and the server's comparison of clocks is not
            // simulated.
            RetentionMs = -1,
        };
}
