using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Tracks the quiesced Raft groups of one broker (ADR 0010). Pure and deterministic like <see cref="RaftNode"/>: the
/// inputs are node heartbeats and ticks, and the output is the groups to wake.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// A leader that may quiesce (<see cref="RaftNode.MayQuiesce"/>) sends its <see cref="QuiescePoint"/> to its members'
/// brokers. A follower that agrees (<see cref="RaftNode.TryQuiesce"/>) registers with <see cref="TryAddFollower"/>
/// and responds. When all live followers have responded, the leader quiesces and calls <see cref="AddLeader"/>.
/// </item>
/// <item>
/// Every node heartbeat carries the sender's incarnation and the receiver's digest (<see cref="DigestTowards"/>). A
/// follower stays quiesced only while the leader's broker keeps the same incarnation and its digest covers the group.
/// Heartbeats from other brokers do not count.
/// </item>
/// <item>
/// If the leader's broker times out or restarts, its followers wake and campaign, with jitter to avoid a thundering
/// herd. After a persistent digest mismatch they wake to check on their leader.
/// </item>
/// <item>
/// If a follower's broker times out, no group wakes. When its heartbeats resume, each leader with a follower there
/// wakes once to probe it.
/// </item>
/// <item>
/// A caller that wakes a group for another reason (a proposal, a message, a disk failure) must call
/// <see cref="Forget"/>. The resulting digest mismatch wakes the remote replicas.
/// </item>
/// </list>
/// </remarks>
public sealed class QuiescedGroups
{
    private readonly QuiescenceOptions _options;
    private readonly IRandom _random;
    private readonly Dictionary<RaftGroupId, (NodeId Leader, QuiescePoint Point)> _following = [];
    private readonly Dictionary<RaftGroupId, (NodeId[] Followers, QuiescePoint Point)> _leading = [];
    private readonly SortedDictionary<int, Peer> _peers = [];
    private readonly List<GroupWake> _wakes = [];
    private long _now;

    /// <summary>Starts with no quiesced groups and no known brokers.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public QuiescedGroups(QuiescenceOptions options, IRandom random)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(random);
        options.Validate();
        _options = options;
        _random = random;
    }

    /// <summary>The number of quiesced groups on this broker, counting leaders and followers.</summary>
    public int Count => _following.Count + _leading.Count;

    /// <summary>
    /// Multiplies <see cref="QuiescenceOptions.TimeoutTicks"/> and <see cref="QuiescenceOptions.MismatchesMax"/>; at
    /// least 1. An overloaded caller raises it, because its messages are late and waking groups would add to the load.
    /// </summary>
    public int TimeoutFactor
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
            field = value;
        }
    } = 1;

    /// <summary>
    /// True if the broker's heartbeats have not timed out. Quiesced groups exchange no messages, so they use this to
    /// check that a quorum is alive.
    /// </summary>
    public bool IsAlive(NodeId broker) => _peers.TryGetValue(broker.Value, out var peer) && peer.IsAlive;

    /// <summary>Advances time by one tick.</summary>
    public void Tick()
    {
        _now++;
        foreach (var peer in _peers.Values)
        {
            if (!peer.IsAlive || _now - peer.LastHeartbeatAt < (long)_options.TimeoutTicks * TimeoutFactor)
                continue;
            peer.IsAlive = false;
            WakeFollowersOf(peer, WakeCause.LeaderLost);
        }
    }

    /// <summary>
    /// Marks a broker dead before its heartbeat timeout, because the connection broke and the broker has since been
    /// silent for abnormally long.
    /// </summary>
    public void Lose(NodeId broker)
    {
        if (!_peers.TryGetValue(broker.Value, out var peer) || !peer.IsAlive)
            return;
        peer.IsAlive = false;
        WakeFollowersOf(peer, WakeCause.LeaderLost);
    }

    /// <summary>Registers a quiesced follower. The leader's broker must be alive with the given incarnation.</summary>
    /// <returns>False if that incarnation is not known to be alive; the caller must then wake the group.</returns>
    public bool TryAddFollower(NodeId leader, Guid incarnation, in QuiescePoint point)
    {
        if (!_peers.TryGetValue(leader.Value, out var peer) || !peer.IsAlive || peer.Incarnation != incarnation)
            return false;
        Forget(point.Group);
        _following[point.Group] = (leader, point);
        peer.Followed.Add(point.Group);
        peer.Expected = peer.Expected.With(point);
        peer.Mismatches = 0;
        return true;
    }

    /// <summary>
    /// Registers a quiesced leader. <paramref name="followers"/> lists the brokers of the other members, including dead
    /// brokers.
    /// </summary>
    public void AddLeader(in QuiescePoint point, IReadOnlyList<NodeId> followers)
    {
        ArgumentNullException.ThrowIfNull(followers);
        Forget(point.Group);
        _leading[point.Group] = ([.. followers], point);
        foreach (var follower in followers)
        {
            var peer = PeerOf(follower);
            peer.Led.Add(point.Group);
            peer.Announced = peer.Announced.With(point);
        }
    }

    /// <summary>Stops tracking a group that has woken or been removed.</summary>
    public void Forget(RaftGroupId group)
    {
        if (_following.Remove(group, out var followed))
        {
            var peer = PeerOf(followed.Leader);
            peer.Followed.Remove(group);
            peer.Expected = peer.Expected.Without(followed.Point);
        }

        if (!_leading.Remove(group, out var led))
            return;
        foreach (var follower in led.Followers)
        {
            var peer = PeerOf(follower);
            peer.Led.Remove(group);
            peer.Announced = peer.Announced.Without(led.Point);
        }
    }

    /// <summary>
    /// Returns the heartbeat digest for a broker. It covers the quiesced groups that are led here and have a member on
    /// that broker.
    /// </summary>
    public QuiesceDigest DigestTowards(NodeId broker) =>
        _peers.TryGetValue(broker.Value, out var peer) ? peer.Announced : default;

    /// <summary>Handles a node heartbeat from a broker.</summary>
    /// <param name="broker">The sender.</param>
    /// <param name="incarnation">An id that changes each time the sender's process starts.</param>
    /// <param name="digest">
    /// The digest of the quiesced groups that the sender leads and that have a member on this broker.
    /// </param>
    public void OnHeartbeat(NodeId broker, Guid incarnation, QuiesceDigest digest)
    {
        var peer = PeerOf(broker);
        var isNew = peer.Incarnation != incarnation;
        var hasReturned = !peer.IsAlive || isNew;

        // A restarted broker has lost all its leaderships, regardless of its digest.
        if (isNew && peer.Followed.Count > 0)
            WakeFollowersOf(peer, WakeCause.LeaderLost);
        (peer.LastHeartbeatAt, peer.Incarnation, peer.IsAlive) = (_now, incarnation, true);
        if (hasReturned)
            ProbeLedTowards(peer);
        if (digest == peer.Expected)
        {
            (peer.Mismatches, peer.LastWoken) = (0, null);
        }
        else if (++peer.Mismatches >= (long)_options.MismatchesMax * TimeoutFactor)
        {
            // The digests differ, so a group has woken, or never quiesced, on one of the two brokers. Quiescing takes a
            // round trip, so the first few mismatches are ignored.
            peer.Mismatches = 0;
            WakeNextFollowersOf(peer);
        }
    }

    /// <summary>
    /// Returns and clears the list of groups to wake. These groups are no longer tracked as quiesced.
    /// </summary>
    public IReadOnlyList<GroupWake> TakeWakes()
    {
        if (_wakes.Count == 0)
            return [];
        GroupWake[] wakes = [.. _wakes];
        _wakes.Clear();
        return wakes;
    }

    /// <summary>Checks that the digests match the tracked groups.</summary>
    /// <exception cref="InvariantBrokenException">A digest does not match.</exception>
    public void Validate()
    {
        foreach (var (node, peer) in _peers)
        {
            var (expected, announced) = (default(QuiesceDigest), default(QuiesceDigest));
            foreach (var group in peer.Followed)
            {
                Invariant.Check(_following[group].Leader.Value == node);
                expected = expected.With(_following[group].Point);
            }

            foreach (var group in peer.Led)
                announced = announced.With(_leading[group].Point);
            Invariant.Check(expected == peer.Expected && announced == peer.Announced);
            Invariant.Check(peer.IsAlive || peer.Followed.Count == 0);
        }
    }

    private Peer PeerOf(NodeId node)
    {
        if (_peers.TryGetValue(node.Value, out var peer))
            return peer;
        return _peers[node.Value] = new Peer();
    }

    private void WakeFollowersOf(Peer peer, WakeCause cause) => WakeFollowers([.. peer.Followed], cause);

    /// <summary>
    /// Searches for the cause of a mismatch in growing steps. On an overloaded broker the cause is usually a late
    /// message, and waking every follower would delay the next messages even more.
    /// </summary>
    private void WakeNextFollowersOf(Peer peer)
    {
        var (count, skipped) = peer.LastWoken is var (last, lastCount)
            ? (2L * lastCount, peer.Followed.TakeWhile(group => GroupOrder.Instance.Compare(group, last) <= 0).Count())
            : (_options.MismatchWakes, 0);
        var step = (int)Math.Min(count, int.MaxValue);
        RaftGroupId[] groups = [.. peer.Followed.Skip(skipped).Concat(peer.Followed.Take(skipped)).Take(step)];
        peer.LastWoken = groups.Length == 0 ? null : (groups[^1], step);
        WakeFollowers(groups, WakeCause.DigestDiffers);
    }

    private void WakeFollowers(RaftGroupId[] groups, WakeCause cause)
    {
        foreach (var group in groups)
        {
            Forget(group);
            _wakes.Add(new GroupWake(group, cause, _random.Next(_options.JitterTicks + 1)));
        }
    }

    private void ProbeLedTowards(Peer peer)
    {
        RaftGroupId[] groups = [.. peer.Led];
        foreach (var group in groups)
        {
            Forget(group);
            _wakes.Add(new GroupWake(group, WakeCause.FollowerReturned, 0));
        }
    }

    private sealed class Peer
    {
        // Sorted so that behavior does not depend on hash order (trap 35). Insertion order would also work.
        public SortedSet<RaftGroupId> Followed { get; } = new(GroupOrder.Instance);

        public SortedSet<RaftGroupId> Led { get; } = new(GroupOrder.Instance);

        public QuiesceDigest Expected { get; set; }

        public QuiesceDigest Announced { get; set; }

        public Guid Incarnation { get; set; }

        public bool IsAlive { get; set; }

        public long LastHeartbeatAt { get; set; }

        public int Mismatches { get; set; }

        /// <summary>The last step of the search for the current mismatch; null while the digests match.</summary>
        public (RaftGroupId Group, int Count)? LastWoken { get; set; }
    }

    private sealed class GroupOrder : IComparer<RaftGroupId>
    {
        public static readonly GroupOrder Instance = new();

        public int Compare(RaftGroupId x, RaftGroupId y)
        {
            var byTopic = x.TopicId.CompareTo(y.TopicId);
            return byTopic != 0 ? byTopic : x.Partition.CompareTo(y.Partition);
        }
    }
}
