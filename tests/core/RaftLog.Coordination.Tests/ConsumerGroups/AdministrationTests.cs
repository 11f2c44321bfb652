using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Describing, listing and deleting groups.</summary>
public sealed class AdministrationTests
{
    [Fact]
    public void A_stable_group_shows_member_metadata_and_assignments()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2, topic: "orders");

        var described = bench.Describe();

        Assert.Equal(
            ("Stable", "consumer", "range"),
            (described.GroupState, described.ProtocolType, described.ProtocolData)
        );
        Assert.Equal(members, described.Members.Select(static member => member.MemberId));
        Assert.Equal(("client", "/10.0.0.7"), (described.Members[0].ClientId, described.Members[0].ClientHost));
        Assert.Equal(GroupHarness.Subscription("orders"), described.Members[1].MemberMetadata.ToArray());
        Assert.Equal("part-1", Encoding.ASCII.GetString(described.Members[1].MemberAssignment.Span));
    }

    [Fact]
    public void A_group_in_a_rebalance_shows_members_without_what_is_not_in_force()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        bench.Join(members[0]);

        var described = bench.Describe();

        Assert.Equal(("PreparingRebalance", ""), (described.GroupState, described.ProtocolData));
        Assert.All(described.Members, static member =>
            Assert.Equal((0, 0), (member.MemberMetadata.Length, member.MemberAssignment.Length))
        );
    }

    [Fact]
    public void An_unknown_group_is_dead_and_not_found()
    {
        var bench = new GroupHarness();

        var described = bench.Describe();
        Assert.Equal(
            ("Dead", ErrorCode.GroupIdNotFound, "Group g not found."),
            (described.GroupState, described.ErrorCode, described.ErrorMessage)
        );
    }

    [Fact]
    public void Lists_groups_with_state_and_type()
    {
        var bench = new GroupHarness();
        bench.StableGroup();
        bench.Join(group: "other");

        var rows = bench.Ask(caller => bench.Machine.DecideList(caller)).Is<List<ListGroupsResponse.ListedGroup>>();

        Assert.Equal(
            [("g", "consumer", "Stable", "classic"), ("other", "", "Empty", "classic")],
            rows.OrderBy(static row => row.GroupId)
                .Select(static row => (row.GroupId, row.ProtocolType, row.GroupState, row.GroupType))
        );
    }

    [Fact]
    public void Only_a_group_without_members_is_deleted_and_its_offsets_with_it()
    {
        var bench = new GroupHarness();
        Assert.Equal(ErrorCode.GroupIdNotFound, bench.Delete());
        var members = bench.StableGroup();
        bench.Commit(1, members[0], 1);
        Assert.Equal(ErrorCode.NonEmptyGroup, bench.Delete());

        bench.Advance(10_000);
        Assert.Equal(ErrorCode.None, bench.Delete());

        Assert.Equal(ErrorCode.GroupIdNotFound, bench.Describe().ErrorCode);
        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
        Assert.Empty(GroupHarness.StoredBytes(bench.Load()));
    }

    [Fact]
    public void A_deleted_group_may_begin_anew()
    {
        var bench = new GroupHarness();
        bench.StableGroup();
        bench.Advance(10_000);
        bench.Delete();

        bench.StableGroup(2);

        Assert.Equal(1, bench.Live.Generation);
    }

    [Fact]
    public void A_compacted_log_makes_the_same_state_again()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        for (var i = 0; i < 100; i++)
            bench.Commit(i, members[0], 1, partition: i % 3);
        var before = GroupHarness.StoredBytes(bench.Machine);

        var compacted = bench.Load(compactedEnd: bench.Log.Count);

        Assert.Equal(4, before.Count);
        Assert.Equal(before, GroupHarness.StoredBytes(compacted));
    }

    [Theory]
    [InlineData("test", 48)]
    [InlineData("my-group", 12)]
    [InlineData("console-consumer-1", 24)]
    [InlineData("group-ü", 2)]
    [InlineData("polygenelubricants", 0)]
    public void Groups_live_where_Kafka_puts_them(string groupId, int partition) =>
        Assert.Equal(partition, KeyPartitioner.PartitionOf(groupId, 50));
}
