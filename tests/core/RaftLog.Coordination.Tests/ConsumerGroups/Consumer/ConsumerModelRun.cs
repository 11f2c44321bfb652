using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>A well-behaved consumer protocol client, with its assigned and owned partitions.</summary>
internal sealed class ModelClient
{
    internal required string Id { get; init; }

    internal string? Instance { get; init; }

    internal required string[] Topics { get; set; }

    internal string? Pattern { get; set; }

    internal int Epoch { get; set; }

    /// <summary>The last assignment received.</summary>
    internal PartitionSet Told { get; set; } = PartitionSet.Empty;

    /// <summary>The partitions that the client owns.</summary>
    internal PartitionSet Held { get; set; } = PartitionSet.Empty;

    /// <summary>True if the last request's outcome is unknown, so the next heartbeat must be a full one.</summary>
    internal bool IsUnsure { get; set; }

    internal bool IsAlive { get; set; } = true;

    /// <summary>True if the subscription has changed since it was last sent.</summary>
    internal bool HasNews { get; set; }
}

/// <summary>
/// One consumer group history. Clients join, consume, resubscribe, miss heartbeats, restart as static members and lose
/// responses. Topics are created, expanded and deleted, and coordinators fail over. <see cref="Check"/> checks
/// invariants after each step and <see cref="Settle"/> checks convergence, both independently of the coordinator's
/// logic.
/// </summary>
internal sealed class ConsumerModelRun
{
    private static readonly string[][] Subscriptions =
    [
        ["t"],
        ["t", "u"],
        ["u", "v"],
        ["w"],
    ];

    private readonly GroupHarness _bench;
    private readonly List<ModelClient> _clients = [];
    private readonly SortedDictionary<string, (int Partitions, int Life)> _topics = new(StringComparer.Ordinal)
    {
        ["t"] = (4, 0),
        ["u"] = (3, 0),
    };
    private readonly SortedDictionary<int, long> _committed = [];
    private int _ids;
    private long _commits;

    internal ConsumerModelRun(string assignor)
    {
        _bench = new GroupHarness(
            new CoordinatorSettings { Consumer = new ConsumerGroupSettings { Assignors = [assignor] } }
        );
        ShowTopics();
    }

    internal void Step(int kind, int which)
    {
        switch (kind)
        {
            case < 12:
                Join(which);
                break;
            case < 62:
                Beat(Pick(which), isLost: kind % 7 == 0, adopts: kind % 5 != 0);
                break;
            case < 66:
                Resubscribe(Pick(which), which);
                break;
            case < 70:
                Leave(Pick(which));
                break;
            case < 74:
                Die(Pick(which));
                break;
            case < 79:
                Restart(which);
                break;
            case < 84:
                ChangeTopics(which);
                break;
            case < 88:
                Commit(Pick(which), which);
                break;
            case < 95:
                Pass(
                    which switch
                    {
                        < 5 => 1000,
                        < 8 => 10_000,
                        _ => 50_000,
                    }
                );
                break;
            default:
                _bench.Failover();
                break;
        }

        Check();
    }

    /// <summary>
    /// Sends heartbeats for the remaining members, then checks that each subscribed partition has one owner and the
    /// group is stable.
    /// </summary>
    internal void Settle()
    {
        Pass(100_000);
        for (var round = 0; round < 12; round++)
        {
            foreach (var client in _clients.Where(static client => client.IsAlive).ToList())
                Beat(client, isLost: false, adopts: true);
            Check();
        }

        var alive = _clients.Where(static client => client.IsAlive).ToList();
        if (alive.Count == 0)
            return;
        Assert.Equal(ConsumerGroupState.Stable, _bench.Consumers().State);
        var records = _bench.Log.Count;
        foreach (var client in alive)
            Beat(client, isLost: false, adopts: true);
        Assert.Equal(records, _bench.Log.Count);

        Assert.Equal(alive.Count, _bench.Consumers().MembersCount);
        var read = alive
            .Select(static client => client.Held)
            .Aggregate(PartitionSet.Empty, static (all, held) => all.Union(held));
        Assert.Equal(
            PartitionSet.Of(alive.SelectMany(SubscribedBy).Distinct(StringComparer.Ordinal).SelectMany(PartitionsOf)),
            read
        );
        Assert.Equal(read.Count, alive.Sum(static client => client.Held.Count));
        Assert.All(alive, client =>
            Assert.Empty(
                client.Held.Except(PartitionSet.Of(SubscribedBy(client).SelectMany(PartitionsOf))).Partitions.ToArray()
            )
        );
        _bench.Failover();
        Assert.Equal(ConsumerGroupState.Stable, _bench.Consumers().State);
    }

    /// <summary>
    /// Checks that no two members own the same partition: it is handed over only after its previous owner has confirmed
    /// or left the group. Members own only partitions assigned to them. Offsets match the latest commits.
    /// </summary>
    private void Check()
    {
        var group = _bench.Machine.Find(GroupHarness.Group) as ConsumerGroup;
        var held = new Dictionary<TopicIdPartition, string>();
        foreach (var client in _clients)
        {
            // A removed member keeps consuming until it finds out, but its commits are rejected.
            if (group?.Find(client.Id) is not { } member)
                continue;
            foreach (var partition in client.Held.Partitions)
            {
                Assert.True(
                    held.TryAdd(partition, client.Id),
                    $"{client.Id} and {held.GetValueOrDefault(partition)} hold the same partition."
                );
            }

            if (client.Epoch > 0)
                Assert.True(
                    client.Held.IsSubsetOf(member.Current.Assigned.Union(member.Current.PendingRevocation)),
                    $"{client.Id} holds what is not its own."
                );
        }

        foreach (var (partition, offset) in _committed)
            Assert.Equal(offset, _bench.FetchOne(partition: partition).CommittedOffset);
    }

    private ModelClient? Pick(int which)
    {
        var alive = _clients.Where(static client => client.IsAlive).ToList();
        return alive.Count == 0 ? null : alive[which % alive.Count];
    }

    private void Join(int which)
    {
        if (_clients.Count(static client => client.IsAlive) >= 6)
            return;
        var instance = which % 3 == 0 ? $"i{which}" : null;
        if (instance is not null && _clients.Exists(client => client.IsAlive && client.Instance == instance))
            return;
        var client = new ModelClient
        {
            Id = $"c{++_ids}",
            Instance = instance,
            Topics = Subscriptions[which % 3],
            Pattern = which == 7 ? "[uvw]" : null,
        };
        _clients.Add(client);
        Beat(client, isLost: which == 8, adopts: true);
    }

    private void Beat(ModelClient? client, bool isLost, bool adopts)
    {
        if (client is null)
            return;

        // A client that missed a response does not act on an older one: those partitions may now belong to another
        // member.
        if (adopts)
            client.Held = client.IsUnsure ? client.Held.Intersect(client.Told) : client.Told;
        var saysAll = client.Epoch == 0 || client.IsUnsure;
        var request = ConsumerHarnessExtensions.BeatOf(
            client.Id,
            client.Epoch,
            client.Epoch == 0 ? PartitionSet.Empty : client.Held,
            client.Instance
        );
        if (saysAll || client.HasNews)
        {
            request.RebalanceTimeoutMs = 20_000;
            request.SubscribedTopicNames = [.. client.Topics];
            request.SubscribedTopicRegex = client.Pattern ?? "";
        }

        var response = _bench.Ask(request);
        client.IsUnsure = isLost;
        if (isLost)
            return;
        client.HasNews = false;
        Hear(client, response, saysAll);
    }

    private static void Hear(ModelClient client, ConsumerGroupHeartbeatResponse response, bool saidAll)
    {
        switch (response.ErrorCode)
        {
            case ErrorCode.None:
                client.Epoch = response.MemberEpoch;
                if (response.Assigned() is { } assigned)
                    client.Told = assigned;
                else
                    Assert.False(saidAll);
                break;
            case ErrorCode.UnreleasedInstanceId:
                // The previous instance was killed, so the client waits for that session to expire.
                Assert.Equal(0, client.Epoch);
                break;
            default:
                Assert.Contains(
                    response.ErrorCode,
                    new[] { ErrorCode.UnknownMemberId, ErrorCode.FencedMemberEpoch, ErrorCode.FencedInstanceId }
                );
                (client.Epoch, client.Told, client.Held, client.HasNews) = (
                    0,
                    PartitionSet.Empty,
                    PartitionSet.Empty,
                    false
                );
                break;
        }
    }

    private static void Resubscribe(ModelClient? client, int which)
    {
        if (client is null)
            return;
        client.Topics = Subscriptions[which % Subscriptions.Length];
        client.Pattern = which % 4 == 3 ? "[uv]" : null;
        client.HasNews = true;
    }

    private void Leave(ModelClient? client)
    {
        if (client is null)
            return;
        _bench.Beat(client.Id, -1, instanceId: client.Instance);
        Die(client);
    }

    private static void Die(ModelClient? client)
    {
        if (client is null)
            return;
        (client.IsAlive, client.Held, client.Told) = (false, PartitionSet.Empty, PartitionSet.Empty);
    }

    /// <summary>A static member shuts down cleanly and restarts as a new client.</summary>
    private void Restart(int which)
    {
        var named = _clients.Where(static client => client is { IsAlive: true, Instance: not null }).ToList();
        if (named.Count == 0)
            return;
        var client = named[which % named.Count];
        _bench.Beat(client.Id, -2, instanceId: client.Instance);
        Die(client);
        var again = new ModelClient
        {
            Id = $"c{++_ids}",
            Instance = client.Instance,
            Topics = client.Topics,
            Pattern = client.Pattern,
        };
        _clients.Add(again);
        Beat(again, isLost: which == 9, adopts: true);
    }

    private void ChangeTopics(int which)
    {
        var name = "tuvw".Substring(which % 4, 1);
        if (!_topics.TryGetValue(name, out var topic))
            _topics[name] = (2, which);
        else if (which < 8 || name == "t")
            _topics[name] = (Math.Min(topic.Partitions + 1, 9), topic.Life);
        else
            _topics.Remove(name);
        ShowTopics();
    }

    private void Commit(ModelClient? client, int which)
    {
        if (client is null || client.Epoch == 0)
            return;
        var member = (_bench.Machine.Find(GroupHarness.Group) as ConsumerGroup)?.Find(client.Id);
        var expected =
            member is null ? ErrorCode.UnknownMemberId
            : MayCommit(member, client, which % 3) ? ErrorCode.None
            : ErrorCode.StaleMemberEpoch;
        if (_bench.Machine.Find(GroupHarness.Group) is null)
            expected = ErrorCode.GroupIdNotFound;
        var outcome = _bench.Commit(
            ++_commits,
            client.Id,
            client.Epoch,
            client.Instance,
            version: 9,
            partition: which % 3
        );
        if (_bench.Machine.Find(GroupHarness.Group) is ConsumerGroup)
            Assert.Equal(expected, outcome);
        if (outcome == ErrorCode.None)
            _committed[which % 3] = _commits;
    }

    /// <summary>
    /// The current epoch may commit any partition; an older epoch only partitions owned since that epoch.
    /// </summary>
    private static bool MayCommit(ConsumerMember member, ModelClient client, int partition) =>
        member.Current.Epoch == client.Epoch
        || (
            member.Current.Epoch > client.Epoch
            && member.Current.Since.Find(new TopicIdPartition(TestTopics.IdOf("t"), partition)) <= client.Epoch
        );

    private void Pass(long ms) => _bench.Advance(ms);

    private void ShowTopics() =>
        _bench.Topics = _bench.Topics.Next(
            TestTopics.Image(
                _topics.Select(static row =>
                    (row.Key, row.Value.Partitions, TestTopics.IdOf(row.Key, row.Value.Life), false)
                )
            )
        );

    private IEnumerable<string> SubscribedBy(ModelClient client) =>
        client.Topics.Concat(
            _topics.Keys.Where(name =>
                client.Pattern is { } pattern && pattern.Contains(name, StringComparison.Ordinal)
            )
        );

    private IEnumerable<TopicIdPartition> PartitionsOf(string name) =>
        !_topics.TryGetValue(name, out var topic)
            ? []
            : Enumerable
                .Range(0, topic.Partitions)
                .Select(partition => new TopicIdPartition(TestTopics.IdOf(name, topic.Life), partition));
}
