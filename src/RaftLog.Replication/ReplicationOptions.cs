using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Hosting;

namespace RaftLog.Replication;

/// <summary>The limits and timeouts of the replication layer.</summary>
public sealed record ReplicationOptions
{
    /// <summary>The duration of one Raft tick.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The time without leader contact after which a follower campaigns; randomized up to twice this value.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>Interval of heartbeats.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The idle time after which a group quiesces: it gets no ticks and sends nothing until it is needed.
    /// <see cref="Timeout.InfiniteTimeSpan"/> keeps all groups awake.
    /// </summary>
    public TimeSpan QuiesceAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A follower that has not caught up to the leader's log end for this long leaves the ISR
    /// (<c>replica.lag.time.max.ms</c>).
    /// </summary>
    public TimeSpan ReplicaLagMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The interval between preferred-leader checks. The first check runs after a random fraction of the interval.
    /// </summary>
    public TimeSpan LeaderRebalanceInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time that a broker must run without a restart or missed heartbeats before it regains its preferred
    /// leaderships.
    /// </summary>
    public TimeSpan PreferredLeaderDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum time that <c>Partition.DeferPreferredLeader</c> delays a transfer. It covers a
    /// consumer group rebalance that waits for a dead member's session timeout (45 s by default).
    /// </summary>
    public TimeSpan PreferredLeaderDeferralMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The total bytes per second that local leaders may send to lagging new replicas; see
    /// <c>ReplicationHost.ThrottleCatchUp</c>.
    /// </summary>
    public long CatchUpBytesPerSecond { get; init; } = 100_000_000;

    /// <summary>The maximum number of concurrent leadership transfers on this broker.</summary>
    public int HandoversMax { get; init; } = 64;

    /// <summary>
    /// The broker's memory limit for outgoing snapshots, in bytes. One snapshot of any size is always allowed.
    /// </summary>
    public long OutgoingSnapshotBytesMax { get; init; } = 64 << 20;

    /// <summary>
    /// The per-group limit on a leader's bytes that are uncommitted or not on its disk. Further produces wait.
    /// </summary>
    public long UncommittedBytesMax { get; init; } = 64 << 20;

    /// <summary>
    /// The broker-wide limit on leaders' bytes that are uncommitted or not on disk. A group with no such bytes may
    /// still append one batch. If that batch is large, the total must be below twice this limit.
    /// </summary>
    public long UncommittedBytesTotalMax { get; init; } = 256 << 20;

    /// <summary>
    /// The broker-wide limit on unwritten bytes. Idle groups have the same exception as in
    /// <c>UncommittedBytesTotalMax</c>. Above the limit, followers drop records, which the leader resends.
    /// </summary>
    public long UnwrittenBytesTotalMax { get; init; } = 1 << 30;

    /// <summary>
    /// The number of appended bytes after which a group's state is saved again. This bounds the replay after a crash
    /// and, roughly, after a truncation.
    /// </summary>
    public long StateIntervalBytes { get; init; } = 64 << 20;

    /// <summary>The interval between retention checks.</summary>
    public TimeSpan RetentionInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The initial options of <c>ReplicationHost.Cleaner</c>.</summary>
    public CleanerOptions Cleaner { get; init; } = new();

    /// <summary>The interval between maintenance runs (disk space, clock and checkpoints).</summary>
    public TimeSpan MaintenanceInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The limit on the read rate of the <see cref="Scrubber"/>; 0 disables it.</summary>
    public long ScrubBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>The longest pause between two passes of the <see cref="Scrubber"/>.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The interval at which the checkpoint is rewritten if logs have grown.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time that a write may wait before the disk counts as slow; zero disables the check.</summary>
    public TimeSpan SlowDiskThreshold { get; init; }

    /// <summary><c>storage.minFreeDisk</c>, for <see cref="FreeSpaceRule.For"/>.</summary>
    public long FreeDiskBytesMin { get; init; } = FreeSpaceRule.DefaultMinFreeDisk;

    /// <summary>
    /// The uncommitted bytes of one leading broker that this broker's disk must still write after it has become full.
    /// The lowest value in the cluster caps every broker's <see cref="UncommittedBytesTotalMax"/>.
    /// </summary>
    public long InFlightBytesMax { get; init; } = long.MaxValue;

    /// <summary>
    /// The idle time after which an idempotent producer's state expires (<c>producer.id.expiration.ms</c>).
    /// </summary>
    public TimeSpan ProducerExpiration { get; init; } = TimeSpan.FromDays(1);

    /// <summary>
    /// The number of aborted transactions that a partition keeps in memory and in snapshots (2 MiB). Older ones are
    /// read from the log.
    /// </summary>
    internal int AbortedTransactionsMax { get; init; } = 65_536;

    /// <summary>With more awake groups than this, groups quiesce sooner and are ticked less often (ADR 0010).</summary>
    internal int AwakeGroupsPerTick { get; init; } = 1000;

    /// <summary>Each multiple of this many replicas lengthens a broker's timeouts (ADR 0010).</summary>
    internal int ReplicasPerTimeout { get; init; } = 4000;

    /// <summary>The number of new groups that may hold their first election at once (ADR 0010).</summary>
    internal int FirstElectionsMax { get; init; } = 500;

    /// <summary>Adjusts the Raft core's options, for simulations with small windows.</summary>
    internal Func<RaftOptions, RaftOptions> TuneRaft { get; init; } = static options => options;

    /// <summary>
    /// If false, groups are closed sequentially on the calling thread, which keeps simulations deterministic.
    /// </summary>
    internal bool ClosesInParallel { get; init; } = true;

    /// <summary>
    /// The number of pump rounds that a thread runs before handing the group to the thread pool. Simulations must never
    /// reach this limit.
    /// </summary>
    internal int DrainRoundsMax { get; init; } = 4;

    internal long PerTick(long bytesPerSecond) => Math.Max(1, (long)(bytesPerSecond * TickInterval.TotalSeconds));

    internal int ElectionTimeoutTicks => Math.Max(2, (int)(ElectionTimeout / TickInterval));

    internal int HeartbeatTicks => Math.Clamp((int)(Heartbeat / TickInterval), 1, ElectionTimeoutTicks - 1);

    /// <summary>
    /// After a broken connection, a broker is considered dead if it stays silent for two heartbeat intervals.
    /// </summary>
    internal int DisconnectTimeoutTicks => Math.Min(2 * HeartbeatTicks, ElectionTimeoutTicks);

    /// <summary>
    /// The deviation of the wall clock from the monotonic clock above which age-based deletion is suspended.
    /// </summary>
    public TimeSpan ClockDeviationMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The time that the wall clock must run steadily after a jump before age-based deletion resumes. The wait is at
    /// least a day after a forward jump of more than a day.
    /// </summary>
    public TimeSpan ClockSettlingTime { get; init; } = TimeSpan.FromMinutes(10);
}
