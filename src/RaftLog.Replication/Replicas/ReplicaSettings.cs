using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>How one group is run.</summary>
internal sealed record ReplicaSettings
{
    /// <summary>The core's options.</summary>
    internal required RaftOptions Raft { get; init; }

    /// <summary>A leader that has had nothing to do for this many ticks offers its followers to sleep.</summary>
    internal int SleepAfterTicks { get; init; } = int.MaxValue;

    /// <summary>The campaigns of a lost broker's groups begin within this many ticks; at least 1.</summary>
    internal int CampaignSpreadTicks { get; init; } = 1;

    /// <summary>How long a survivor gives the one before it, in ticks.</summary>
    internal int CampaignTurnTicks { get; init; } = 3;

    /// <summary>How often a leader looks whether another is preferred, in ticks; at least 1.</summary>
    internal int RebalanceTicks { get; init; } = 100;

    /// <summary>See <see cref="ReplicationOptions.PreferredLeaderDeferralMax"/>.</summary>
    internal long DeferralTicksMax { get; init; }

    /// <summary>How many bytes are appended at most before the state is saved again.</summary>
    internal long StateIntervalBytes { get; init; } = 64 << 20;

    /// <summary>How this broker runs a group.</summary>
    /// <param name="environment">The broker.</param>
    /// <param name="acksFromMemory">See <see cref="AcksFromMemory"/>.</param>
    /// <param name="isReadEverywhere">True when followers read the state as well, and so have to hear of commits at once.</param>
    internal static ReplicaSettings Of(ReplicationEnvironment environment, bool acksFromMemory, bool isReadEverywhere = false)
    {
        var options = environment.Options;
        return new ReplicaSettings
        {
            Raft = options.TuneRaft(new RaftOptions
            {
                SelfId = environment.Directory.NodeId,
                ElectionTimeoutTicks = options.ElectionTimeoutTicks,
                HeartbeatTicks = options.HeartbeatTicks,
                InSyncTicks = (int)Math.Clamp(options.ReplicaLagMax / options.TickInterval, 1, int.MaxValue),
                MaxUncommittedBytes = options.UncommittedBytesMax,
                AnnounceCommits = isReadEverywhere,

                // Reads ask a quorum instead of relying on a lease. So a restarted replica may vote at once, and nothing has to wait for a broker
                // that is known to be gone.
                LeaseReads = false,
            }),
            RebalanceTicks = Math.Max(1, (int)(options.LeaderRebalanceInterval / options.TickInterval)),
            DeferralTicksMax = (long)(options.PreferredLeaderDeferralMax / options.TickInterval),
            AcksFromMemory = acksFromMemory,
            StateIntervalBytes = options.StateIntervalBytes,
            SleepAfterTicks = options.SleepAfter < TimeSpan.Zero ? int.MaxValue : (int)(options.SleepAfter / options.TickInterval),
            CampaignSpreadTicks = Math.Max(1, options.ElectionTimeoutTicks / 3),
            CampaignTurnTicks = Math.Max(1, options.ElectionTimeoutTicks / 4),
        };
    }

    /// <summary>True when the group acknowledges from the page cache (<c>quorum-memory</c>), which the journal notes.</summary>
    internal bool AcksFromMemory { get; init; }
}
