using CsCheck;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Checks random consumer group histories against the guarantees of KIP-848.</summary>
public sealed class ConsumerLifecycleTests
{
    private const int Steps = 60;

    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    public void No_partition_is_read_by_two_members_and_all_are_read_in_the_end(string assignor) =>
        Gen.Select(Gen.Int[0, 99], Gen.Int[0, 9])
            .Array[1, Steps]
            .ForAll(
                steps =>
                {
                    var life = new ConsumerModelRun(assignor);
                    foreach (var (kind, which) in steps)
                        life.Step(kind, which);
                    life.Settle();
                },
                runs: 40
            );
}
