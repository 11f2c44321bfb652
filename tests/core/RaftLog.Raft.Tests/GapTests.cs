using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>A leader has compacted the entries 3 to 7, of term 2, into one gap. Each entry had one record.</summary>
public class GapTests
{
    private readonly RaftTestCluster _cluster = new(3);

    [Theory]
    [InlineData(new[] { 1, 1 }, 0, 2, 3)]
    [InlineData(new[] { 1, 1, 2, 2 }, 0, 4, 5)]
    [InlineData(new[] { 1, 1, 1, 1, 1 }, 0, 2, 3)]
    [InlineData(new[] { 1, 1, 2, 2, 3 }, 0, 2, 5)]
    [InlineData(new[] { 1, 1, 2, 2, 3, 3, 3, 3, 3 }, 0, 4, 5)]
    [InlineData(new[] { 1, 1, 2, 2, 2, 3 }, 4, 5, 6)]
    [InlineData(new[] { 1, 1, 2, 2, 3 }, 4, 4, 5)]
    public void A_follower_that_ends_or_conflicts_in_the_gap_keeps_what_it_shares_and_takes_the_rest(
        int[] terms,
        int trimmed,
        int previous,
        int rest
    )
    {
        _cluster[2].Preload(term: 4, terms);
        _cluster.Crash(2);
        _cluster[2].Log.TrimTo(new LogIndex(trimmed));
        _cluster.Restart(2);

        // After a truncation, the rest of a gap comes with the next message.
        Give(previous, Gap(3, 7));
        Give(previous, Gap(3, 7));

        Assert.Equal(Gap(rest, 7), _cluster[2].Log.Entries[^1]);
        Assert.Equal(new LogIndex(7), _cluster[2].Applied);
    }

    [Fact]
    public void Leaders_whose_logs_are_compacted_differently_may_take_turns()
    {
        _cluster[2].Preload(term: 4, 1, 1);
        var batch = Gap(6, 6) with { Kind = EntryKind.Data };

        Give(2, Gap(3, 5));
        Give(3, Gap(4, 4) with { Kind = EntryKind.Data }, Gap(5, 5), batch);
        Give(4, Gap(3, 7));

        Assert.Equal([Gap(3, 5), batch, Gap(7, 7)], _cluster[2].Log.Entries.Skip(2));
        Assert.Empty(_cluster[2].Truncations);
    }

    private static LogEntry Gap(int first, int last) =>
        new()
        {
            Kind = EntryKind.Gap,
            Index = new LogIndex(first),
            IndexSpan = last - first + 1,
            Term = new Term(2),
            BaseOffset = new Offset(first - 1),
            RecordSpan = last - first + 1,
        };

    private void Give(int previous, params LogEntry[] entries) =>
        _cluster.Give(
            RaftTestCluster.Compose(RaftMessageKind.AppendEntries, 1, 2, term: 4) with
            {
                PrevIndex = new LogIndex(previous),
                PrevTerm = new Term(previous > 2 ? 2 : 1),
                LastIndex = entries[^1].LastIndex,
                CommitIndex = new LogIndex(7),
            },
            entries
        );
}
