using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;

namespace RaftLog.Replication.Tests.Replicas;

public sealed class RedundancyCheckTests
{
    /// <summary>Members are written as node ids; w marks a witness.</summary>
    [Theory]
    [InlineData("1", "", "", false, false)]
    [InlineData("1", "", "2 3", false, false)]
    [InlineData("1 2", "", "", true, false)]
    [InlineData("1 2", "", "3 4", true, false)]
    [InlineData("1 2 3", "", "", true, true)]
    [InlineData("1 2 3 4", "", "", true, true)]
    [InlineData("1 2 w3", "", "", true, true)]
    [InlineData("1 w2 w3", "", "", false, false)]
    [InlineData("1 2 3", "1", "", true, false)]
    [InlineData("1 2 3", "1 2 4", "", true, true)]
    [InlineData("2", "", "1", true, true)]
    public void Only_current_voters_count_and_one_must_be_a_full_replica(
        string voters,
        string outgoing,
        string learners,
        bool exist,
        bool areMajority
    )
    {
        var configuration = RaftConfiguration.Create(Members(voters), Members(outgoing), Members(learners));
        var self = Members("1").Single();

        Assert.Equal(
            (exist, areMajority),
            (
                RedundancyCheck.HasOtherCopies(configuration, self),
                RedundancyCheck.OthersFormMajority(configuration, self)
            )
        );
    }

    [Fact]
    public void Voters_on_dead_brokers_do_not_count_when_liveness_is_required()
    {
        var configuration = RaftConfiguration.Create(Members("1 2 3"));

        Assert.False(
            RedundancyCheck.OthersFormMajority(configuration, Members("1").Single(), static node => node.Value != 3)
        );
    }

    private static IEnumerable<Member> Members(string names) =>
        names
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static name =>
            {
                var id = int.Parse(name.TrimStart('w'), System.Globalization.CultureInfo.InvariantCulture);
                var uuid = new Guid(id, 0, 0x4000, [0x80, 0, 0, 0, 0, 0, 0, 0]);
                return new Member(new NodeId(id), name[0] == 'w' ? WitnessId.Of(uuid) : uuid);
            });
}
