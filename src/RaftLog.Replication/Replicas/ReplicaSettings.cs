using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>The runtime settings of one replica.</summary>
internal sealed record ReplicaSettings
{
    internal required RaftOptions Raft { get; init; }

    /// <summary>The idle ticks after which a leader offers to quiesce the group.</summary>
    internal int QuiesceAfterTicks { get; init; } = int.MaxValue;

    internal bool MayQuiesce => QuiesceAfterTicks != int.MaxValue;

    /// <summary>
    /// When a broker dies, the elections of the groups that it led are spread over this many ticks; at least 1.
    /// </summary>
    internal int CampaignSpreadTicks { get; init; } = 1;

    /// <summary>The delay between the campaigns of successive surviving replicas, in ticks.</summary>
    internal int CampaignTurnTicks { get; init; } = 3;

    /// <summary>The interval between preferred-leader checks, in ticks; at least 1.</summary>
    internal int RebalanceTicks { get; init; } = 100;

    /// <summary>See <see cref="ReplicationOptions.PreferredLeaderDeferralMax"/>.</summary>
    internal long DeferralTicksMax { get; init; }

    /// <summary>The number of appended bytes after which the state is saved again.</summary>
    internal long StateIntervalBytes { get; init; } = 64 << 20;

    /// <summary>Derives the settings from the broker's options.</summary>
    /// <param name="options">The broker's options.</param>
    /// <param name="acksFromMemory">See <see cref="AcksFromMemory"/>.</param>
    /// <param name="announcesCommits">
    /// True if followers also read the state, and so must learn of commits immediately.
    /// </param>
    internal static ReplicaSettings Of(
        ReplicationOptions options,
        NodeId self,
        bool acksFromMemory,
        bool announcesCommits = false
    )
    {
        return new ReplicaSettings
        {
            Raft = options.TuneRaft(
                new RaftOptions
                {
                    SelfId = self,
                    ElectionTimeoutTicks = options.ElectionTimeoutTicks,
                    HeartbeatTicks = options.HeartbeatTicks,
                    InSyncTicks = (int)Math.Clamp(options.ReplicaLagMax / options.TickInterval, 1, int.MaxValue),
                    MaxUncommittedBytes = options.UncommittedBytesMax,
                    AnnounceCommits = announcesCommits,
                    MinimizesHeartbeats = true,

                    // Reads use a quorum round trip instead of a lease. A restarted replica may therefore vote
                    // immediately, and elections need not wait for a dead broker's lease.
                    LeaseReads = false,
                }
            ),
            RebalanceTicks = Math.Max(1, (int)(options.LeaderRebalanceInterval / options.TickInterval)),
            DeferralTicksMax = (long)(options.PreferredLeaderDeferralMax / options.TickInterval),
            AcksFromMemory = acksFromMemory,
            StateIntervalBytes = options.StateIntervalBytes,
            QuiesceAfterTicks =
                options.QuiesceAfter < TimeSpan.Zero
                    ? int.MaxValue
                    : (int)(options.QuiesceAfter / options.TickInterval),
            CampaignSpreadTicks = Math.Max(1, options.ElectionTimeoutTicks / 3),
            CampaignTurnTicks = Math.Max(1, options.ElectionTimeoutTicks / 4),
        };
    }

    /// <summary>
    /// True if the group acknowledges from the page cache (<c>quorum-memory</c>). Recorded in the state journal.
    /// </summary>
    internal bool AcksFromMemory { get; init; }
}
