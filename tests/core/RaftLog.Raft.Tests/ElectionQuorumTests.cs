using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>The table of ADR 0028, and its safety argument for every state of up to five voters.</summary>
public class ElectionQuorumTests
{
    private const string Letters = "-CSORAFW";

    /// <summary>
    /// One letter for each voter: Clean, Suspect, Outdated, Refilling, refilling and Ahead, refilling with a Floor,
    /// Witness ahead, or a dash for no vote.
    /// </summary>
    /// <remarks>A witness is in lower case.</remarks>
    [Theory]
    [InlineData("CC-", QuorumResult.Complete)]
    [InlineData("CS-", QuorumResult.None)]
    [InlineData("C-", QuorumResult.None)]
    [InlineData("CR", QuorumResult.Complete)]
    [InlineData("CA", QuorumResult.Complete)]
    [InlineData("CCRR", QuorumResult.Complete)]
    [InlineData("CCR-", QuorumResult.None)]
    [InlineData("SSS", QuorumResult.BestRemaining)]
    [InlineData("CSR", QuorumResult.BestRemaining)]
    [InlineData("COO", QuorumResult.BestRemaining)]
    [InlineData("COR", QuorumResult.None)]
    [InlineData("CSA", QuorumResult.None)]
    [InlineData("CRR", QuorumResult.None)]
    [InlineData("CSr", QuorumResult.BestRemaining)]
    [InlineData("CSa", QuorumResult.BestRemaining)]
    [InlineData("CRs", QuorumResult.None)]
    [InlineData("CFF", QuorumResult.BestRemaining)]
    [InlineData("CF-", QuorumResult.None)]
    [InlineData("CFs", QuorumResult.BestRemaining)]
    [InlineData("CFw", QuorumResult.None)]
    [InlineData("CSw", QuorumResult.BestRemaining)]
    [InlineData("R", QuorumResult.None)]
    public void Voters_in_these_states_give_this_result(string states, QuorumResult expected) =>
        Assert.Equal(expected, Evaluate(states));

    [Theory]
    [InlineData("RCC", QuorumResult.Complete)]
    [InlineData("R-C", QuorumResult.None)]
    [InlineData("-CC", QuorumResult.None)]
    [InlineData("RSC", QuorumResult.BestRemaining)]
    public void A_joint_configuration_needs_both_voter_sets(string states, QuorumResult expected)
    {
        var joint = RaftConfiguration.Create(
            [.. RaftTestCluster.Members(1, 3)],
            outgoing: [RaftTestCluster.MemberOf(1), RaftTestCluster.MemberOf(3)]
        );

        Assert.Equal(expected, ElectionQuorum.Evaluate(joint, voter => StateOf(states, voter)));
    }

    [Fact]
    public void Every_majority_contains_a_voter_that_vouches_for_the_result()
    {
        foreach (var states in Enumerable.Range(1, 5).SelectMany(AllStates))
        {
            var result = Evaluate(states);
            if (result == QuorumResult.None)
                continue;
            var vouching =
                result == QuorumResult.Complete ? "C"
                : states.AsSpan().ContainsAny("RAF") ? "CSF"
                : "CSOW";
            Assert.True(
                2 * states.Count(static state => state != '-') > states.Length,
                $"{states} elects without a majority"
            );
            Assert.True(
                2 * states.Count(state => !vouching.Contains(state, StringComparison.Ordinal)) <= states.Length,
                $"{states} gives {result}"
            );
        }
    }

    private static IEnumerable<string> AllStates(int voters) =>
        voters == 0
            ? [""]
            : AllStates(voters - 1).SelectMany(static states => Letters.Select(letter => states + letter));

    private static QuorumResult Evaluate(string states)
    {
        var voters = RaftTestCluster
            .Members(1, states.Length)
            .Select(
                (voter, i) =>
                    char.IsLower(states[i]) ? voter with { ReplicaUuid = WitnessId.Of(voter.ReplicaUuid) } : voter
            );
        return ElectionQuorum.Evaluate(RaftConfiguration.Create([.. voters]), voter => StateOf(states, voter));
    }

    private static VoterState StateOf(string states, Member voter) =>
        (VoterState)Letters.IndexOf(char.ToUpperInvariant(states[voter.Node.Value - 1]), StringComparison.Ordinal);
}
