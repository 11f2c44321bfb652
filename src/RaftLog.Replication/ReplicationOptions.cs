using RaftLog.Raft;
using RaftLog.Replication.Compaction;

namespace RaftLog.Replication;

/// <summary>Bounds and times of the replication layer.</summary>
public sealed record ReplicationOptions
{
    /// <summary>One tick of Raft's abstract time.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Silence after which a follower campaigns; randomized up to twice this.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>Interval of heartbeats.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A group with nothing to do for this long falls asleep: it is not ticked and sends nothing until somebody needs it.
    /// <see cref="Timeout.InfiniteTimeSpan"/> keeps all groups awake.
    /// </summary>
    public TimeSpan SleepAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A follower that has not held, for this long, what its leader's log ended with is reported as out of sync
    /// (<c>replica.lag.time.max.ms</c>).
    /// </summary>
    public TimeSpan ReplicaLagMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a leader looks whether another replica is preferred as leader; the first time after a random part of it.</summary>
    public TimeSpan LeaderRebalanceInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a broker must run without a restart or missed heartbeats before it gets its preferred leaderships back.</summary>
    public TimeSpan PreferredLeaderDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long <see cref="Partitions.Partition.DeferPreferredLeader"/> holds a leadership at most. It covers a rebalance that waits for a dead member's
    /// session, which is 45 s by default.
    /// </summary>
    public TimeSpan PreferredLeaderDeferralMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Bytes per second that this broker's leaders send, all together, to new replicas that are behind; see <see cref="ReplicationHost.LimitCatchUp"/>.</summary>
    public long CatchUpBytesPerSecond { get; init; } = 100_000_000;

    /// <summary>Leaders of this broker that hand over at the same time at most.</summary>
    public int HandoversMax { get; init; } = 64;

    /// <summary>How much snapshot state this broker's leaders hold in memory to send, all together, in bytes; one is always held.</summary>
    public long OutgoingSnapshotBytesMax { get; init; } = 64 << 20;

    /// <summary>Bytes a leader may have appended that are not committed, or not on its own disk, per group; produces beyond wait.</summary>
    public long UncommittedBytesMax { get; init; } = 64 << 20;

    /// <summary>The same for all groups of the broker together. An idle group may still append one batch, a large one only up to twice this.</summary>
    public long UncommittedBytesTotalMax { get; init; } = 256 << 20;

    /// <summary>Bytes that all replicas may hold unwritten before followers drop records, with the same exception. The leader sends them again.</summary>
    public long UnwrittenBytesTotalMax { get; init; } = 1 << 30;

    /// <summary>
    /// How many bytes are appended to a group at most before its state is saved again: what a start reads of each log after a kill, and more or less
    /// what a truncation does.
    /// </summary>
    public long StateIntervalBytes { get; init; } = 64 << 20;

    /// <summary>How often retention looks for segments that may go.</summary>
    public TimeSpan RetentionInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>What is spent on compaction, until <see cref="Compaction.Cleaner.Options"/> says otherwise.</summary>
    public CleanerOptions Cleaner { get; init; } = new();

    /// <summary>How often free disk space, the clock and checkpoints are looked after.</summary>
    public TimeSpan CareInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often the node's checkpoint is rewritten when logs have grown.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Below this much free disk produces are refused (at most 5 % of the file system).</summary>
    public long FreeDiskBytesMin { get; init; } = 1L << 30;

    /// <summary>How long a partition remembers an idempotent producer it hears nothing of (<c>producer.id.expiration.ms</c>).</summary>
    public TimeSpan ProducerExpiration { get; init; } = TimeSpan.FromDays(1);

    /// <summary>How many aborted transactions a partition keeps in memory and in a snapshot: 2 MiB. Older ones are found in the log.</summary>
    internal int AbortedTransactionsMax { get; init; } = 65_536;

    /// <summary>Alters what the core is given, for simulations with small windows.</summary>
    internal Func<RaftOptions, RaftOptions> TuneRaft { get; init; } = static options => options;

    /// <summary>False closes one group after the other on the thread that stops, in simulations, where order is everything.</summary>
    internal bool ClosesInParallel { get; init; } = true;

    /// <summary>How many rounds over what was posted one thread makes before it hands a group to the thread pool, which a simulation must never do.</summary>
    internal int DrainRoundsMax { get; init; } = 4;

    internal long PerTick(long bytesPerSecond) => Math.Max(1, (long)(bytesPerSecond * TickInterval.TotalSeconds));

    internal int ElectionTimeoutTicks => Math.Max(2, (int)(ElectionTimeout / TickInterval));

    internal int HeartbeatTicks => Math.Clamp((int)(Heartbeat / TickInterval), 1, ElectionTimeoutTicks - 1);

    /// <summary>A broker whose connection broke and that is silent for two heartbeats more is gone.</summary>
    internal int BrokenSilenceTicks => Math.Min(2 * HeartbeatTicks, ElectionTimeoutTicks);

    /// <summary>How far the wall clock may move against the monotonic one before nothing is deleted by age for a while.</summary>
    public TimeSpan ClockDeviationMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long the wall clock must go on evenly after a jump before things are deleted by age again; a day at least when it jumped ahead by more than a day.</summary>
    public TimeSpan ClockSettlingTime { get; init; } = TimeSpan.FromMinutes(10);
}
