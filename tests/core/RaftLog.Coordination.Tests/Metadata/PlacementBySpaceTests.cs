using RaftLog.Coordination.Metadata;

namespace RaftLog.Coordination.Tests.Metadata;

public sealed class PlacementBySpaceTests
{
    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 6)]
    public void A_broker_that_is_short_of_space_gets_new_replicas_only_if_necessary_and_never_leads(
        short replicas,
        int expected
    )
    {
        var controller = new Controller(3);
        var machine = new MetadataMachine(controller.Lookup)
        {
            Limits = new() { IsShortOfSpace = static broker => broker.Value == 2 },
        };
        machine.ResetTo(controller.Image);

        machine.Replay(machine.DecideCreateTopics([controller.New("t", 6, replicas)], validateOnly: false).Records);

        var partitions = machine.Image.TopicsByName["t"].Partitions;
        Assert.Equal(expected, partitions.Count(static partition => partition.Replicas.Contains(new(2))));
        Assert.DoesNotContain(partitions, static partition => partition.Assignment[0].Node.Value == 2);
    }
}
