using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public sealed class ReplicaLimitTests
{
    [Fact]
    public void The_topics_of_one_request_count_together()
    {
        var results = WithTenReplicas(max: 15)
            .DecideCreateTopics([Topic("a", 3), Topic("b", 3), Topic("c", 2)], validateOnly: false)
            .Result;

        Assert.Equal(
            [ErrorCode.None, ErrorCode.PolicyViolation, ErrorCode.None],
            results.Select(static result => result.Error)
        );
        Assert.StartsWith(
            "Broker 1 would have 16 replicas, and the memory budget allows 15.",
            results[1].Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void At_the_limit_only_internal_topics_are_created()
    {
        var machine = WithTenReplicas(max: 10);

        Assert.Equal(
            ErrorCode.PolicyViolation,
            machine.DecideCreatePartitions([new() { Topic = "t", Count = 11 }], validateOnly: false).Result[0].Error
        );
        Assert.Equal(
            ErrorCode.PolicyViolation,
            machine.DecideAutoCreateTopics([Topic("a", 1)], seedBrokers: 1).Result[0].Error
        );
        Assert.Equal(
            ErrorCode.None,
            machine
                .DecideCreateInternalTopic(TopicNames.TransactionState, Controller.Id(1000), seedBrokers: 1)
                .Result.Error
        );
    }

    private static NewTopic Topic(string name, int partitions) =>
        new()
        {
            Name = name,
            Id = Controller.Id(name[0]),
            Partitions = partitions,
        };

    private static MetadataMachine WithTenReplicas(int max)
    {
        var controller = new Controller(1);
        controller.Create("t", 10, 1);
        var machine = new MetadataMachine(controller.Lookup) { Limits = new() { ReplicasPerBrokerMax = max } };
        machine.ResetTo(controller.Image);
        return machine;
    }
}
