using RaftLog.Chaos.Groups;

namespace RaftLog.Chaos.Tests;

/// <summary>The <c>groups</c> suite tolerates one cause of FENCED_INSTANCE_ID, and no other.</summary>
public sealed class SelfFencingTests
{
    private const string Fenced = "Broker: Static consumer fenced by other consumer with same group.instance.id";
    private const string TimedOut = "Consumer group session timed out (in join-state steady) after 6009 ms";
    private const string Cleared = "Group \"g\": updating member id \"i-1\" -> \"\"";
    private const string Rejoined = "Group \"g\": updating member id \"\" -> \"i-2\"";
    private const string Heartbeat = "Heartbeat for group \"g\" generation id 2";
    private const string HeartbeatFenced = "Group \"g\" heartbeat error response in state up: " + Fenced;
    private const string Commit = "Committing offsets for 3 partition(s) with generation-id 2";
    private const string CommitFenced = "Fatal error: " + Fenced + ": OffsetCommit failed: " + Fenced;
    private const string JoinFenced = "Fatal error: " + Fenced + ": Fatal consumer error: " + Fenced;

    [Theory]
    [InlineData(Heartbeat, HeartbeatFenced)]
    [InlineData(Commit, CommitFenced)]
    public void A_fenced_request_without_a_member_id_is_recognized(string request, string response) =>
        Assert.True(IsRecognized(TimedOut, Cleared, request, response));

    [Fact]
    public void Fencing_without_a_session_timeout_is_not_recognized() =>
        Assert.False(IsRecognized(Cleared, Heartbeat, HeartbeatFenced));

    [Fact]
    public void A_fenced_request_from_before_the_session_timeout_is_not_recognized() =>
        Assert.False(IsRecognized(Heartbeat, TimedOut, Cleared, HeartbeatFenced));

    [Fact]
    public void A_fenced_rejoin_is_not_recognized() =>
        Assert.False(IsRecognized(TimedOut, Cleared, Heartbeat, JoinFenced));

    [Fact]
    public void Fencing_of_the_new_member_id_is_not_recognized() =>
        Assert.False(IsRecognized(TimedOut, Cleared, Heartbeat, Rejoined, Heartbeat, HeartbeatFenced));

    private static bool IsRecognized(params string[] lines)
    {
        var fencing = new SelfFencing();
        foreach (var line in lines)
            fencing.Read(line);
        return fencing.HasOccurred;
    }
}
