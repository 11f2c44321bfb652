using System.Collections.Immutable;
using System.Globalization;
using CsCheck;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>
/// Random requests against one controller. The test's <see cref="Controller"/> compares it with a follower after each;
/// here the log and snapshots taken anywhere in it must lead to the same state, and the image must keep its invariants.
/// </summary>
public class MetadataMachinePropertyTests
{
    private static readonly string[] Names = ["a.b", "a_b", "orders", "", "bad name", "x", TopicNames.ConsumerOffsets];
    private static readonly string[] ConfigNames =
    [
        "retention.ms",
        "cleanup.policy",
        "segment.bytes",
        "nope",
        "log.retention.ms",
        "node.id",
    ];
    private static readonly string?[] Values = ["1000", "compact", "delete,compact", "65536", null, "-7"];

    private static readonly Gen<int[]> Steps = Gen.Int[0, 1 << 20].Array[6];

    [Fact]
    public void The_same_log_gives_the_same_bytes_from_the_start_and_from_every_snapshot()
    {
        Steps
            .Array[1, 60]
            .ForAll(
                static steps =>
                {
                    var controller = new Controller(brokers: 2);
                    var snapshots = new List<(int Position, byte[] Bytes)>();
                    foreach (var step in steps)
                    {
                        Act(controller, step);
                        Validate(controller.Image);
                        if (step[5] % 7 == 0)
                            snapshots.Add((controller.Log.Count, Controller.Snapshot(controller.Image)));
                    }

                    var expected = State(controller.Image);
                    Assert.Equal(expected, Replayed(controller, null, 0));
                    foreach (var (position, bytes) in snapshots)
                        Assert.Equal(expected, Replayed(controller, bytes, position));
                },
                runs: 15
            );
    }

    private static (string Words, string Bytes) Replayed(Controller controller, byte[]? snapshot, int position)
    {
        var machine = new MetadataMachine(new ConfigLookup(new NodeId(9), StaticConfigs.Empty));
        if (snapshot is not null)
        {
            machine.Restore(snapshot);
            Assert.Equal(snapshot, Controller.Snapshot(machine.Image));
        }

        foreach (var payload in controller.Log.Skip(position))
            machine.Replay(MetadataRecordCodec.Read(payload));
        Validate(machine.Image);
        return State(machine.Image);
    }

    private static (string Words, string Bytes) State(MetadataImage image) =>
        (Controller.Describe(image), Convert.ToHexString(Controller.Snapshot(image)));

    private static void Act(Controller controller, int[] step)
    {
        var machine = controller.Machine;
        var name = Names[step[1] % Names.Length];
        var other = Names[step[2] % Names.Length];
        var node = new NodeId(1 + (step[3] % 4));
        var config = ConfigNames[step[2] % ConfigNames.Length];
        var value = Values[step[3] % Values.Length];
        var resource = (step[4] % 3) switch
        {
            0 => ConfigResource.Topic(name),
            1 => ConfigResource.DefaultBroker,
            _ => new ConfigResource(ConfigResourceType.Broker, node.Value.ToString(CultureInfo.InvariantCulture)),
        };
        switch (step[0] % 21)
        {
            case 0 or 1:
                var factor = (short)(1 + (step[4] % 3));
                controller.Run(
                    machine.DecideCreateTopics(
                        [controller.New(name, step[3] % 5, factor, (config, value)), controller.New(other)],
                        false
                    )
                );
                break;
            case 2:
                controller.Run(
                    machine.DecideAutoCreateTopics([controller.New(name), controller.New(other)], 1 + (step[3] % 3))
                );
                break;
            case 3:
                var known = controller.Image.TopicsByName.Values.Select(static topic => topic.Id).FirstOrDefault();
                controller.Run(machine.DecideDeleteTopics([new(name, Guid.Empty), new(null, known)]));
                break;
            case 4:
                controller.Run(
                    machine.DecideCreatePartitions([new() { Topic = name, Count = step[3] % 9 }], step[4] % 4 == 0)
                );
                break;
            case 5 or 6:
                var operation = (ConfigOperation)(step[5] % 5);
                controller.Run(
                    machine.DecideIncrementalAlterConfigs([new(resource, [new(operation, config, value)])], false)
                );
                break;
            case 7:
                controller.Run(machine.DecideAlterConfigs([new(resource, [new(config, value)])], false));
                break;
            case 8:
                controller.Run(
                    machine.DecideRegisterBroker(
                        Controller.Broker(node.Value, step[4] % 2 == 0 ? null : "r", step[5] % 2)
                    )
                );
                break;
            case 9:
                controller.Run(machine.DecideFenceBroker(node, step[4] % 2 == 0));
                break;
            case 10:
                controller.Run(
                    step[4] % 3 == 0
                        ? machine.DecideUnregisterBroker(node)
                        : machine.DecideConfirmTopicDeletions(node, [.. controller.Image.DeletedTopics.Keys])
                );
                break;
            case 11:
                controller.Run(machine.DecideReportPartitions(node, [.. Rows(controller, step)]));
                break;
            case 12:
                ImmutableArray<int>? replicas = (step[3] % 4) switch
                {
                    0 => null,
                    1 => [1 + (step[4] % 4)],
                    2 => [1 + (step[4] % 4), 1 + (step[5] % 4)],
                    _ => [1, 2, 3],
                };
                controller.Run(
                    machine.DecideReassign(
                        [new(name, step[2] % 3, replicas), new(name, 0, [2, 1])],
                        allowReplicationFactorChange: step[5] % 2 == 0
                    )
                );
                break;
            case 13:
                var elections = machine.DecideElectLeaders(null);
                Assert.Empty(elections.Records);
                Assert.All(elections.Result, static r =>
                    Assert.Equal(r.Error == ErrorCode.None, r.Transfer is not null)
                );
                break;
            case 14:
                controller.Run(MetadataMachine.DecideReconcileWitnesses(controller.Image));
                break;
            case 15:
                controller.Run(
                    machine.DecideUncleanElection(
                        [
                            .. machine.Image.TopicsByName.Values.SelectMany(
                                static t => t.Partitions,
                                static (t, p) => (t.Name, p.Index)
                            ),
                        ],
                        new([.. Logs(controller, step)], step[5] % 4 == 0 ? [node.Value] : []),
                        isNamed: false
                    )
                );
                break;
            case 16:
                var mechanism = (ScramMechanism)(step[3] % 3);
                var credential = step[4] % 3 == 0 ? null : Controller.Credential(mechanism, (byte)step[5]);
                controller.Run(
                    machine.DecideAlterScramCredentials([
                        new(name, mechanism, credential),
                        new(other, ScramMechanism.Sha256, credential),
                    ])
                );
                break;
            case 17:
                var (pattern, permission) = ((AclPattern)(3 + (step[3] % 2)), (AclPermission)(2 + (step[5] % 2)));
                var rule = new StandardAcl(
                    $"User:{other}",
                    AclResource.Topic,
                    pattern,
                    name,
                    "*",
                    AclOperation.Read,
                    permission
                );
                controller.Run(
                    machine.DecideCreateAcls([rule, rule with { Principal = StandardAcl.WildcardPrincipal }, rule])
                );
                break;
            case 18:
                var filter = new StandardAclFilter(
                    AclResource.Any,
                    AclPattern.Any,
                    name,
                    null,
                    null,
                    AclOperation.Any,
                    AclPermission.Any
                );
                controller.Run(machine.DecideDeleteAcls([filter, filter with { Name = other }]));
                break;
            case 19:
                var entity = new QuotaEntity(
                    step[3] % 2 == 0 ? new(name) : null,
                    step[3] % 3 == 0 ? QuotaName.Default : null,
                    null
                );
                double? rate = step[4] % 3 == 0 ? null : step[5];
                controller.Run(
                    machine.DecideAlterQuotas(
                        [new(entity, [new(QuotaKeys.RequestPercentage, rate)])],
                        validateOnly: step[5] % 4 == 0
                    )
                );
                break;
            default:
                var before = controller.Image.NextProducerId;
                var block = controller.Run(machine.DecideAllocateProducerIds(node, (ulong)step[0]));
                var first = before == 0 ? block.FirstId : before;
                if (block.Count > 0)
                    Assert.Equal((first, first + block.Count), (block.FirstId, controller.Image.NextProducerId));
                break;
        }
    }

    /// <summary>The surviving log of each partition on one broker.</summary>
    private static IEnumerable<ReplicaLog> Logs(Controller controller, int[] step) =>
        from topic in controller.Image.TopicsByName.Values
        from partition in topic.Partitions
        let left = partition.Assignment[step[3] % partition.Assignment.Length]
        select new ReplicaLog(topic.GroupOf(partition.Index), left)
        {
            Term = new Term(Math.Max(0, partition.LeaderEpoch.Value)),
            LastIndex = new LogIndex(step[2] % 3),
            End = new Offset(step[2] % 3),
            IsCorrupt = step[4] % 5 == 0,
            Voters = partition.State.Voters,
        };

    /// <summary>Generates a broker's partition reports. Reassignments complete at random.</summary>
    private static IEnumerable<PartitionReportRow> Rows(Controller controller, int[] step)
    {
        foreach (var topic in controller.Image.TopicsByName.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var voters = partition.HasTarget && step[4] % 2 == 0 ? partition.Target : partition.State.Voters;
                var epoch = new Term(Math.Max(1, partition.LeaderEpoch.Value + (step[5] % 3) - 1));
                var isTaken = epoch == partition.LeaderEpoch && partition.Leader.Value != 1 + (step[3] % 4);
                if (isTaken)
                    continue;
                yield return new(
                    topic.GroupOf(partition.Index),
                    epoch,
                    [.. voters.Select(static v => v.Node)],
                    voters,
                    [],
                    new LogIndex(step[2] % 5),
                    1 + (step[1] % 7)
                );
            }
        }
    }

    private static void Validate(MetadataImage image)
    {
        Assert.Equal(image.TopicsByName.Count, image.TopicsById.Count);
        foreach (var (name, topic) in image.TopicsByName)
        {
            Assert.Equal(name, topic.Name);
            Assert.Same(topic, image.TopicsById[topic.Id]);
            Assert.False(image.DeletedTopics.ContainsKey(topic.Id));
            Assert.Null(TopicNames.Check(name));
            Assert.Null(image.FindCollision(name));
            Assert.Equal(Enumerable.Range(0, topic.Partitions.Length), topic.Partitions.Select(static p => p.Index));
            Assert.All(topic.Partitions, static p =>
                Assert.Equal(p.InitialVoters.Length, p.InitialVoters.Select(static v => v.Node).Distinct().Count())
            );
            Assert.All(topic.Partitions, static p => Assert.NotEmpty(p.Assignment));
            Assert.All(topic.Partitions, static p =>
                Assert.Equal(p.Target.Length, p.Target.Select(static v => v.Node).Distinct().Count())
            );
            Assert.All(topic.Partitions.SelectMany(static p => new[] { p.Assignment, p.Target }), static replicas =>
                Assert.DoesNotContain(replicas.Take(Math.Max(1, replicas.Length - 1)), static r => r.IsWitness)
            );
            Assert.All(topic.Partitions, static p => Assert.Equal(p.Replicas.Length, p.Replicas.Distinct().Count()));
            Assert.All(topic.Partitions, static p =>
                Assert.True(!p.State.IsReported || !p.HasTarget || !p.HasExactVoters(p.Target))
            );
            Assert.All(topic.Partitions, static p => Assert.Equal(p.State.IsReported, p.LeaderEpoch > Term.Zero));
            Assert.All(topic.Configs, static c => Assert.Null(TopicConfigs.Registry.Find(c.Key)!.Check(c.Value)));
        }

        Assert.All(image.DeletedTopics.Values, topic =>
            Assert.All(topic.AwaitedBrokers, id => Assert.True(image.Brokers.ContainsKey(id)))
        );
        Assert.All(image.Users, static user =>
            Assert.True(user.Key == user.Value.Name && user.Value.Credentials.Any())
        );
        Assert.All(image.BrokerConfigs, configs =>
            Assert.True(image.Brokers.ContainsKey(configs.Key) && configs.Value.Count > 0)
        );
    }
}
