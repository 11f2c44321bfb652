using Confluent.Kafka;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>A broker without an initial rebalance delay.</summary>
public sealed class QuickGroupsBroker : IAsyncLifetime
{
    private DiskBroker? _broker;

    internal DiskBroker Broker => _broker ?? throw new InvalidOperationException("The broker is not started.");

    public async ValueTask InitializeAsync() =>
        _broker = await DiskBroker.StartAsync(static o => o.Groups["group.initial.rebalance.delay.ms"] = "0");

    public async ValueTask DisposeAsync() => await Broker.DisposeAsync();
}

/// <summary>Groups of librdkafka's consumers over the classic protocol.</summary>
public sealed class SubscribeTests(QuickGroupsBroker quick) : IClassFixture<QuickGroupsBroker>
{
    private const int Partitions = GroupLife.Partitions;

    private string Bootstrap => quick.Broker.Bootstrap;

    public static TheoryData<PartitionAssignmentStrategy> Strategies =>
        [
            PartitionAssignmentStrategy.Range,
            PartitionAssignmentStrategy.RoundRobin,
            PartitionAssignmentStrategy.CooperativeSticky,
        ];

    [Theory]
    [MemberData(nameof(Strategies))]
    [Slow(SlowBecause.RealTime)]
    public async Task Members_come_and_go_and_every_record_is_read(PartitionAssignmentStrategy strategy)
    {
        var topic = $"come-and-go-{strategy}";
        await GroupLife.MembersComeAndGoAsync(Bootstrap, topic, () => Start(topic, strategy));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_killed_members_partitions_go_to_the_others_after_its_session_timeout()
    {
        await Client.CreateTopicAsync(Bootstrap, "killed", Partitions);
        using var first = Start("killed");
        var victim = Start("killed");
        await GroupLife.UntilShared([first, victim]);
        var clock = System.Diagnostics.Stopwatch.StartNew();

        victim.Kill();

        await GroupClient.UntilAsync("the survivor has everything", () => first.Assigned.Count == Partitions);
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(12));
        await GroupClient.ProduceAsync(Bootstrap, "killed", Partitions, 0, 60);
        await GroupClient.UntilAsync("it reads", () => first.Read.Count == 60);
    }

    [Fact]
    public async Task A_restarted_static_member_gets_its_partitions_back_without_a_rebalance()
    {
        await Client.CreateTopicAsync(Bootstrap, "static", Partitions);
        using var first = StartStatic("static", "one");
        var second = StartStatic("static", "two");
        await GroupLife.UntilShared([first, second]);
        var had = second.Assigned.ToHashSet();
        var assignments = first.Assignments;

        // A static member that closes does not leave (KIP-345).
        second.Dispose();
        using var again = StartStatic("static", "two");

        await GroupClient.UntilAsync("it has what it had", () => had.SetEquals(again.Assigned));
        Assert.Equal(assignments, first.Assignments);
    }

    [Fact]
    public async Task A_second_member_with_the_same_instance_id_fences_the_first()
    {
        await Client.CreateTopicAsync(Bootstrap, "fenced", 1);
        using var first = StartStatic("fenced", "same");
        await GroupClient.UntilAsync("the first has it", () => first.Assigned.Count == 1);

        using var second = StartStatic("fenced", "same");

        await GroupClient.UntilAsync("the second has it", () => second.Assigned.Count == 1);
        await GroupClient.UntilAsync("the first is fenced", () =>
            first.Errors.Any(static error => error.IsFatal) || first.Failure is KafkaException { Error.IsFatal: true }
        );
    }

    [Fact]
    public async Task A_member_without_an_assignor_in_common_is_refused()
    {
        await Client.CreateTopicAsync(Bootstrap, "odd", 1);
        using var first = Start("odd");
        await GroupClient.UntilAsync("the first has it", () => first.Assigned.Count == 1);

        using var odd = new GroupClient(Bootstrap, "odd-group", "odd", static c =>
            c.PartitionAssignmentStrategy = PartitionAssignmentStrategy.RoundRobin
        );

        await GroupClient.UntilAsync("it is told why", () =>
            odd.Errors.Any(static error => error.Code == ErrorCode.InconsistentGroupProtocol)
            || odd.Failure is ConsumeException { Error.Code: ErrorCode.InconsistentGroupProtocol }
        );
        Assert.Single(first.Assigned);
    }

    private GroupClient Start(string topic, PartitionAssignmentStrategy strategy = PartitionAssignmentStrategy.Range) =>
        new(Bootstrap, topic + "-group", topic, c => c.PartitionAssignmentStrategy = strategy);

    private GroupClient StartStatic(string topic, string instance) =>
        new(Bootstrap, topic + "-group", topic, c => c.GroupInstanceId = instance);
}
