using System.Collections.Immutable;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Balancing;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Runs balancer rounds against the real controller state machine, with modelled leaders and disks.</summary>
internal sealed class BalancerModel
{
    internal const int ReassignmentsMax = 4;

    private readonly Dictionary<RaftGroupId, long> _sizes = [];

    /// <param name="racks">One rack per broker; '-' for none.</param>
    internal BalancerModel(string racks)
    {
        Machine = new(new ConfigLookup(new(1), StaticConfigs.Empty));
        Run(Machine.DecideForm([1, 2, 3]));
        foreach (var rack in racks)
            AddBroker(rack);
    }

    internal MetadataMachine Machine { get; }

    internal Dictionary<int, long> Capacities { get; } = [];

    internal HashSet<int> Overdue { get; } = [];

    /// <summary>The running brokers whose replicas are not in the ISR.</summary>
    internal HashSet<int> Lagging { get; } = [];

    internal HashSet<int> Unstable { get; } = [];

    internal IEnumerable<PartitionImage> Partitions =>
        Machine.Image.TopicsByName.Values.SelectMany(static topic => topic.Partitions);

    internal int[] Counts => [.. Capacities.Keys.Select(id => SizesOn(id).Count)];

    internal long[] Bytes => [.. Capacities.Keys.Select(id => SizesOn(id).Values.Sum())];

    internal void AddBroker(char rack = '-')
    {
        var id = Capacities.Count + 1;
        Capacities[id] = 1000;
        Run(
            Machine.DecideRegisterBroker(
                new BrokerImage
                {
                    Id = new(id),
                    NodeUuid = Uuid(id),
                    Rack = rack == '-' ? null : $"{rack}",
                    Endpoints = [],
                    FormatLevelMin = 1,
                    FormatLevelMax = ClusterFeatures.FormatLevelMax,
                }
            )
        );
    }

    internal void AddTopic(int partitions, long bytes, params int[] replicas) =>
        Create(
            NextTopic() with
            {
                Assignments =
                [
                    .. Enumerable.Range(0, partitions).Select(index => new ReplicaAssignment(index, [.. replicas])),
                ],
            },
            partitions,
            bytes
        );

    /// <summary>Creates a topic that the controller places.</summary>
    internal void AddPlacedTopic(int partitions, short replicationFactor) =>
        Create(NextTopic() with { Partitions = partitions, ReplicationFactor = replicationFactor }, partitions, 1);

    internal void Start(int broker)
    {
        Run(Machine.DecideFenceBroker(new(broker), fenced: false));
        Overdue.Remove(broker);
        Report();
    }

    /// <summary>Plans and completes reassignments as the CLI does: at once, and without sizes.</summary>
    internal void Reassign(Action<Placement> plan)
    {
        var image = Machine.Image;
        var placement = new Placement(
            image.Brokers.Values.Select(broker => new PlacementBroker(broker.Id.Value, broker.Rack)
            {
                IsDown = broker.IsFenced,
                IsExcluded = image.IsExcludedFromBalancing(broker.Id),
            }),
            from topic in image.TopicsByName.Values
            from partition in topic.Partitions
            select new PlacementPartition(new(topic.Name, partition.Index), partition.Wanted.Copies().Brokers())
            {
                Witness = partition.Wanted.FindWitness()?.Node.Value,
            }
        );
        plan(placement);
        Run(Machine.DecideReassign([.. placement.Reassignments.Select(static each => each.ToRow())], false));
        Report();
    }

    internal void Stop(int broker, bool isOverdue = true)
    {
        Run(Machine.DecideFenceBroker(new(broker), fenced: true));
        if (isOverdue)
            Overdue.Add(broker);
        Report();
    }

    internal void SwitchOn(int broker, string config) =>
        Run(
            Machine.DecideIncrementalAlterConfigs(
                [new(new(ConfigResourceType.Broker, $"{broker}"), [new(ConfigOperation.Set, config, "true")])],
                validateOnly: false
            )
        );

    internal BalancerRound NewRound() =>
        new(
            Machine.Image,
            Capacities
                .Where(each => Machine.Image.Brokers.GetValueOrDefault(each.Key) is { IsFenced: false })
                .ToDictionary(
                    static each => each.Key,
                    each =>
                        BrokerLoad.Decode(
                            new BrokerLoad(
                                Math.Max(0, each.Value - SizesOn(each.Key).Values.Sum()),
                                int.MaxValue,
                                SizesOn(each.Key)
                            ).Encode()
                        )
                ),
            Overdue,
            ReassignmentsMax
        )
        {
            Unstable = Unstable,
        };

    /// <summary>Starts one round's reassignments, and checks the rules that hold for every round.</summary>
    internal (BalancerStatus Status, int Started) Step()
    {
        var round = NewRound();
        var (status, planned) = round.Plan();
        Assert.All(planned, static each => Assert.True(each.Copies <= 1 && each.To.Count == each.From.Count));
        Assert.InRange(planned.Sum(static each => each.Copies), 0, ReassignmentsMax);
        if (status.State == BalancerStatus.Balancing)
            Assert.All(planned, each => Assert.True(RacksOf(each.To) >= RacksOf(each.From)));
        var rows = planned.Select(static each => each.ToRow());
        Assert.All(Run(Machine.DecideBalance(Machine.Image, rows)), static result =>
            Assert.Equal(ErrorCode.None, result.Error)
        );
        if (round.PlanVoterChange() is var (leaving, successor))
            Run(Machine.DecideSetMetadataVoters(Machine.Image.MetadataVoters.Remove(leaving).Add(successor)));
        return (status, planned.Count);
    }

    /// <summary>Runs rounds until one plans nothing, and returns its state.</summary>
    internal string Converge()
    {
        for (var rounds = 0; rounds < 200; rounds++)
        {
            var voters = Machine.Image.MetadataVoters;
            if (Step() is (var status, Started: 0) && Machine.Image.MetadataVoters == voters)
                return status.State;
            Report();
        }

        throw new InvalidOperationException("The balancer does not converge.");
    }

    internal int RacksOf(IEnumerable<int> brokers) => brokers.DistinctBy(id => Machine.Image.Brokers[id].Rack).Count();

    internal T Run<T>(Decision<T> decision)
    {
        Machine.Replay(decision.Records);
        return decision.Result;
    }

    private static Guid Uuid(int number) => new(number, 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);

    private NewTopic NextTopic() => new() { Name = $"t{_sizes.Count}", Id = Uuid(100 + _sizes.Count) };

    private void Create(NewTopic topic, int partitions, long bytes)
    {
        Assert.Equal(ErrorCode.None, Run(Machine.DecideCreateTopics([topic], validateOnly: false))[0].Error);
        for (var index = 0; index < partitions; index++)
            _sizes[new(topic.Id, index)] = bytes;
        Report();
    }

    private Dictionary<RaftGroupId, long> SizesOn(int broker) =>
        _sizes
            .Where(each =>
                Machine.Image.TryGetPartition(each.Key, out var partition)
                && partition.Assignment.Copies().Any(replica => replica.Node.Value == broker)
            )
            .ToDictionary();

    /// <summary>
    /// Lets each partition with a majority elect a leader, and complete a reassignment to live brokers.
    /// </summary>
    internal void Report()
    {
        foreach (var group in _sizes.Keys)
        {
            var image = Machine.Image;
            Assert.True(image.TryGetPartition(group, out var partition));
            var state = partition.State;
            if (state.Voters.Count(image.IsReplicaLive) <= state.Voters.Length / 2)
                continue;
            var voters =
                partition.HasTarget && partition.Target.Except(state.Voters).All(image.IsReplicaLive)
                    ? partition.Target
                    : state.Voters;
            ImmutableArray<NodeId> inSync =
            [
                .. voters
                    .Copies()
                    .Where(image.IsReplicaLive)
                    .Select(static voter => voter.Node)
                    .Where(node => !Lagging.Contains(node.Value)),
            ];
            if (state.IsReported && voters == state.Voters && inSync.SequenceEqual(state.InSync))
                continue;
            Assert.True(
                Run(
                    Machine.DecideReportPartitions(
                        inSync[0],
                        [
                            new(
                                group,
                                new(state.LeaderEpoch.Value + 2),
                                inSync,
                                voters,
                                [],
                                state.ConfigurationIndex + 1,
                                1
                            ),
                        ]
                    )
                ).Succeeded
            );
        }
    }
}
