using RaftLog.Primitives;

namespace RaftLog.Raft.Tests;

/// <summary>The bits that brokers of all releases exchange. Never change a row.</summary>
public class MessageFlagTests
{
    private static readonly RaftMessage Blank = new()
    {
        Kind = RaftMessageKind.VoteResponse,
        From = new NodeId(1),
        To = new NodeId(2),
        FromReplica = Guid.Empty,
        ToReplica = Guid.Empty,
        Term = Term.Zero,
    };

    [Theory]
    [InlineData(VoteResult.Rejected, true, false, false)]
    [InlineData(VoteResult.Granted, false, false, false)]
    [InlineData(VoteResult.GrantedBySuspect, false, true, true)]
    [InlineData(VoteResult.GrantedUnchecked, false, false, true)]
    [InlineData(VoteResult.GrantedByRefilling, true, true, true)]
    [InlineData(VoteResult.GrantedByRefillingWithFloor, true, true, false)]
    public void A_vote_has_its_released_bits(VoteResult vote, bool rejected, bool urgent, bool suspect)
    {
        var bits = Blank with { Rejected = rejected, Urgent = urgent, Suspect = suspect };

        Assert.Equal(bits, Blank with { Vote = vote });
        Assert.Equal(vote, bits.Vote);
    }

    [Fact]
    public void A_suspect_of_an_earlier_release_rejects_with_its_suspect_bit() =>
        Assert.Equal(VoteResult.Rejected, (Blank with { Rejected = true, Suspect = true }).Vote);

    [Fact]
    public void The_named_flags_have_their_released_bits()
    {
        var urgent = Blank with { Urgent = true };

        Assert.Equal(urgent, Blank with { IsLeadershipTransfer = true });
        Assert.Equal(urgent, Blank with { RequestsResponse = true });
        Assert.Equal(urgent, Blank with { WantsCommits = true });
        Assert.Equal(urgent, Blank with { IsTemporaryRejection = true });
        Assert.Equal(urgent with { Rejected = true }, Blank with { IsFollowerRequest = true });
        Assert.Equal(Blank with { SnapshotDone = true }, Blank with { IsTrimmed = true });
    }
}
