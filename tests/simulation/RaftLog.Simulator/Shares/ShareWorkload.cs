using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Simulator.Transactions;

namespace RaftLog.Simulator.Shares;

/// <summary>
/// Two share groups per partition, one of them read_committed. Their requests are lost, delayed and repeated, and their
/// dead-letter writes often fail. Each fetch is a new member, so that a late acknowledgement cannot match a later lock.
/// </summary>
internal sealed class ShareWorkload
{
    private readonly World _world;
    private readonly Network _network;
    private readonly IReadOnlyList<Node> _nodes;
    private readonly TransactionTransport _transport;
    private readonly List<ShareLedger> _ledgers = [];
    private TimeSpan _clockAheadMax;
    private int _members;

    internal ShareWorkload(World world, int partitions, Network network, IReadOnlyList<Node> nodes, Clients clients)
    {
        (_world, _network, _nodes, _transport) = (world, network, nodes, new(world, network, nodes, clients));
        for (var i = 0; i < 2 * partitions; i++)
        {
            var settings = new ShareSettings
            {
                LockDurationMs = 100 + world.Random.Next(1500),
                DeliveryCountLimit = 2 + world.Random.Next(4),
                InFlightMax = 20 + world.Random.Next(100),
                WaitingMax = 5 + world.Random.Next(50),
                RetryBackoffMs = world.Random.Chance(0.5) ? [] : [20, 300],
                OnlyStable = i % 2 == 0,
                HasDeadLetters = true,
            };
            _ledgers.Add(new ShareLedger(world, i / 2, $"g{i % 2}", settings));
        }

        Act();
    }

    internal void Opened(Node node) => node.Host?.ServeShareGroups(new Host(this, node));

    /// <summary>Sets all clocks to the fastest clock so far, so that no due time lies far in the future.</summary>
    internal void AlignClocks()
    {
        foreach (var node in _nodes)
            node.WallOffset = _clockAheadMax;
    }

    /// <summary>
    /// Fetches for the groups that have unfinished records. Returns the progress of such a group, or null.
    /// </summary>
    internal string? Drain(Node leader, int partition)
    {
        string? unfinished = null;
        var status = leader.Partitions[partition].Status;
        foreach (var ledger in _ledgers.Where(ledger => ledger.Partition == partition))
        {
            var (progress, end) = (
                ProgressOf(leader, ledger),
                ledger.Settings.OnlyStable ? status.LastStableOffset : status.HighWatermark
            );
            if (progress?.LagAt(end) == 0)
                continue;
            unfinished = $"partition {partition} ends at {end}: {progress}";
            _transport.To(leader, () => Fetch(leader, ledger, 100));
        }

        return unfinished;
    }

    internal void RequireEnded(Node leader, int partition)
    {
        var cleanedEnd = _nodes
            .Where(static node => node.IsUp)
            .Max(node => node.Replicas[partition].Compaction.CleanedEnd);
        foreach (var ledger in _ledgers.Where(ledger => ledger.Partition == partition))
            // Drain has seen the progress.
            ledger.RequireEnded(leader.Partitions[partition], ProgressOf(leader, ledger)!.StartOffset, cleanedEnd);
    }

    private static ShareProgress? ProgressOf(Node node, ShareLedger ledger) =>
        node.Partitions[ledger.Partition].Shares.Progress.FirstOrDefault(group => group.GroupId == ledger.GroupId);

    private ShareLedger LedgerOf(PublishedPartition partition, string groupId) =>
        _ledgers.First(ledger => ledger.Partition == partition.Id.Partition && ledger.GroupId == groupId);

    private void Act()
    {
        if (_network.IsHealed)
            return;
        _world.At(World.Ms(_world.Random.Next(60)), Act, counts: false);
        var ledger = _ledgers[_world.Random.Next(_ledgers.Count)];
        var node = _transport.Find(ledger.Partition);
        _transport.To(node, () => Fetch(node, ledger, 1 + _world.Random.Next(12)));
    }

    private void Fetch(Node node, ShareLedger ledger, int count)
    {
        var (partition, member, requestedAt) = (node.Partitions[ledger.Partition], $"m{++_members}", _world.Now);
        var term = partition.Status.LeaderEpoch;
        var fetch = new ShareFetch(
            ledger.GroupId,
            new Acquisition(member, count, _world.Random.Chance(0.5), isFirstInResponse: true),
            count * (50 + _world.Random.Next(500))
        );
        partition.Shares.Acquire(fetch, result =>
        {
            using var buffers = fetch;
            if (result.Error == ErrorCode.GroupIdNotFound)
                partition.Shares.Reset(ledger.GroupId, expectedEpoch: 0, Offset.Zero, static _ => { });
            ledger.Locked(fetch.Records);
            if (!result.IsOk || node.IsDying)
                return;
            partition.Shares.CutBatches(fetch);
            ledger.Acquired(term, requestedAt, fetch.Records);
            if (!_network.IsHealed && _world.Random.Chance(0.15))
            {
                var end = (SessionEnd)_world.Random.Next(3);
                _transport.To(node, () => EndSession(node, ledger, member, end));
                return;
            }

            var acknowledgements = fetch
                .Records.Ranges.SelectMany(ShareLedger.OffsetsOf)
                .Select(offset => new Acknowledgement(offset, offset + 1, ChooseType())
                {
                    IsUntried = _world.Random.Chance(0.2),
                    Reason = member,
                });
            foreach (var part in acknowledgements.Chunk(_network.IsHealed ? count : 4))
                _transport.To(node, () => Acknowledge(node, ledger, term, member, part));
        });
    }

    private AcknowledgeType ChooseType() =>
        (_network.IsHealed ? -1 : _world.Random.Next(12)) switch
        {
            0 or 1 or 2 => AcknowledgeType.Release,
            3 => AcknowledgeType.Reject,
            4 => AcknowledgeType.Renew,
            _ => AcknowledgeType.Accept,
        };

    private static void EndSession(Node node, ShareLedger ledger, string member, SessionEnd end)
    {
        ledger.SessionEnding(member);
        node.Partitions[ledger.Partition].Shares.ReleaseAll(ledger.GroupId, member, end);
    }

    private static void Acknowledge(
        Node node,
        ShareLedger ledger,
        Term term,
        string member,
        Acknowledgement[] acknowledgements
    )
    {
        Array.ForEach(acknowledgements, each => ledger.Acknowledging(term, member, each));
        node.Partitions[ledger.Partition]
            .Shares.Acknowledge(ledger.GroupId, member, acknowledgements, result =>
            {
                if (result.IsOk && !node.IsDying)
                    Array.ForEach(acknowledgements, ledger.Confirmed);
            });
    }

    private sealed class Host(ShareWorkload workload, Node node) : IShareHost
    {
        public ShareSettings SettingsOf(PublishedPartition partition, string groupId)
        {
            if (node.WallOffset > workload._clockAheadMax)
                workload._clockAheadMax = node.WallOffset;
            var ledger = workload.LedgerOf(partition, groupId);
            if (node.Host?.TryGet(partition.Id, out var open) == true)
                ledger.LeadersCleanedEnd = Offset.Max(ledger.LeadersCleanedEnd, open!.Replica.Compaction.CleanedEnd);
            return ledger.Settings;
        }

        public void WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed)
        {
            var world = workload._world;
            var fails = !workload._network.IsHealed && world.Random.Chance(0.3);
            if (!fails)
                workload.LedgerOf(records.Partition, records.GroupId).DeadLettered(records.Ranges);
            world.At(node, World.Ms(world.Random.Next(100)), () => completed(new(!fails, fails ? "simulated" : null)));
        }
    }
}
