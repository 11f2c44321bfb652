using System.Collections.Concurrent;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>
/// Measures how long this broker's writes wait for its disk, and keeps the other brokers' reports (ADR 0040).
/// Thread-safe, and never waits for the disk.
/// </summary>
/// <remarks>
/// Time is counted in broker ticks. Ticks stop while the process is suspended, so a pause is not taken for a hung disk.
/// </remarks>
public sealed class DiskMonitor
{
    /// <summary>A latency counts as recent for this many seconds. A disk needs as long to become healthy.</summary>
    private const int RecentSeconds = 10;

    private readonly TimeSpan _threshold;
    private readonly TimeSpan _tickInterval;
    private readonly int _ticksPerSecond;
    private readonly DiskProbe? _probe;
    private readonly ConcurrentDictionary<NodeId, DiskReport> _peers = [];
    private readonly long[] _longestWaitPerSecond = new long[RecentSeconds];
    private volatile TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile DiskState _state;
    private long _now;
    private long _probedAt;
    private long _firstProbedAt;
    private long _leaderWait;
    private long _followerWait;
    private long _recentWait;

    internal DiskMonitor(ReplicationOptions options, DiskProbe? probe)
    {
        (_threshold, _tickInterval, _probe) = (options.SlowDiskThreshold, options.TickInterval, probe);
        _ticksPerSecond = Math.Max(1, (int)(TimeSpan.FromSeconds(1) / _tickInterval));
    }

    /// <summary>Raised on the tick thread when <see cref="IsFailed"/> becomes true. Handlers must not block.</summary>
    public event Action? BecameFailed;

    /// <summary>The verdict on this broker's disk, and its recent latency.</summary>
    public DiskReport Report => new(_state, _tickInterval * Volatile.Read(ref _recentWait));

    /// <summary>True while this broker's disk is <see cref="DiskState.Failed"/>.</summary>
    public bool IsFailed => _state == DiskState.Failed;

    /// <summary>Completes when <see cref="IsFailed"/> becomes true. A recovery replaces the task.</summary>
    public Task Failed => _failed.Task;

    /// <summary>The number of ticks so far.</summary>
    internal long Now => Volatile.Read(ref _now);

    /// <summary>Returns the state in the peer's last heartbeat.</summary>
    public DiskState StateOf(NodeId peer) => _peers.GetValueOrDefault(peer).State;

    /// <summary>True if the peer's disk is much faster than this broker's.</summary>
    internal bool IsMuchFaster(NodeId peer) =>
        DiskVerdict.IsMuchSlower(Report.Latency, _peers.GetValueOrDefault(peer).Latency);

    /// <summary>Stores the report in a peer's heartbeat, and returns true if the peer's disk has recovered.</summary>
    internal bool RecordPeer(NodeId peer, DiskReport report)
    {
        var before = StateOf(peer);
        _peers[peer] = report;
        return before != DiskState.Healthy && report.State == DiskState.Healthy;
    }

    /// <summary>Records that a replica's append has been waiting for the disk since a tick.</summary>
    internal void RecordWait(long since, bool isLeader)
    {
        ref var longest = ref isLeader ? ref _leaderWait : ref _followerWait;
        var (wait, known) = (Now - since, Volatile.Read(ref longest));
        while (wait > known && Interlocked.CompareExchange(ref longest, wait, known) is var found && found != known)
            known = found;
    }

    /// <summary>Updates the verdict, and returns true if it has changed. Called on each broker tick.</summary>
    internal bool Tick(IReadOnlyList<NodeId> livePeers)
    {
        var now = Interlocked.Increment(ref _now);
        if (_threshold == TimeSpan.Zero)
            return false;

        // A follower that catches up queues as much as its disk can write, so its appends alone prove no failure.
        var current = Math.Max(ProbeWait(now), Interlocked.Exchange(ref _leaderWait, 0));
        ref var thisSecond = ref _longestWaitPerSecond[now / _ticksPerSecond % RecentSeconds];
        if (now % _ticksPerSecond == 0)
            thisSecond = 0;
        thisSecond = Math.Max(thisSecond, Math.Max(current, Interlocked.Exchange(ref _followerWait, 0)));
        Volatile.Write(ref _recentWait, _longestWaitPerSecond.Max());

        var (previous, recent) = Report;
        if (previous == DiskState.Healthy && recent < _threshold)
            return false;
        var next = DiskVerdict.Next(previous, _threshold, _tickInterval * current, recent, LatenciesOf(livePeers));
        if (next == previous)
            return false;
        if (previous == DiskState.Failed)
            _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _state = next;
        if (next == DiskState.Failed)
        {
            _failed.SetResult();
            BecameFailed?.Invoke();
        }

        return true;
    }

    private IEnumerable<TimeSpan> LatenciesOf(IReadOnlyList<NodeId> peers) =>
        peers.Select(peer => _peers.GetValueOrDefault(peer).Latency);

    /// <summary>Starts a probe each second. Returns the ticks since the first probe that has not succeeded.</summary>
    private long ProbeWait(long now)
    {
        if (_probe is null)
            return 0;
        var isPending = _probe.IsPending;
        if (!isPending && !_probe.HasFailed)
            _firstProbedAt = now;
        if (!isPending && now - _probedAt >= _ticksPerSecond)
        {
            _probedAt = now;
            _probe.Start();
        }

        return now - _firstProbedAt;
    }
}
