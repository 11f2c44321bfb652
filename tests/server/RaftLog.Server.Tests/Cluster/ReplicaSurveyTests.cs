using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Elections;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>The survey of an unclean election, for a partition whose only replica is on a fenced broker.</summary>
public class ReplicaSurveyTests
{
    private const string Waits = "Brokers 2 are alive but have not reported";
    private const string IsLost = "no live broker has an intact log";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    // A null error is a response without replicas.
    [Theory]
    [InlineData("Node 2 at broker.test:9093 cannot be reached: Connection refused.", IsLost)]
    [InlineData("This broker does not answer calls of kind 35 (DescribeReplicas).", Waits)]
    [InlineData(null, IsLost)]
    public async Task An_election_waits_for_a_fenced_broker_only_if_it_may_be_starting(string? error, string expected)
    {
        var cluster = await ClusterWithFencedReplicaAsync();
        var peers = new FakePeerCalls(
            (_, _, _) =>
                error is null
                    ? Task.FromResult(ReplicaLogsCodec.EncodeResponse([]))
                    : throw new PeerCallException(error)
        );
        var surveyor = new ReplicaSurveyor(
            cluster,
            static (_, _, _) => [],
            static () => true,
            peers,
            TimeProvider.System
        );

        var survey = await surveyor.SurveyAsync([("orders", 0)]);
        var results = await cluster.DecideAsync(machine => machine.DecideUncleanElection([("orders", 0)], survey), Ct);

        Assert.Contains(expected, Assert.Single(results).Message, StringComparison.Ordinal);
    }

    private static async Task<TestClusterMetadata> ClusterWithFencedReplicaAsync()
    {
        var cluster = new TestClusterMetadata(Guid.NewGuid(), StaticConfigs.Create([], out _), static (_, _) => { });
        var broker = cluster.Image.Brokers[1] with { Id = new NodeId(2), NodeUuid = Guid.NewGuid() };
        var topic = new NewTopic
        {
            Name = "orders",
            Id = new Guid("11111111-2222-3333-4444-555555555555"),
            Assignments = [new ReplicaAssignment(0, [2])],
        };
        await cluster.DecideAsync(machine => machine.DecideRegisterBroker(broker), Ct);
        await cluster.DecideAsync(machine => machine.DecideCreateTopics([topic], validateOnly: false), Ct);
        await cluster.DecideAsync(machine => machine.DecideFenceBroker(broker.Id, fenced: true), Ct);
        return cluster;
    }
}
