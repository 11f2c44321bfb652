using RaftLog.Chaos.Groups;
using static RaftLog.Chaos.Groups.GroupEventKind;

namespace RaftLog.Chaos.Tests;

/// <summary>
/// Checks a small handwritten history for each anomaly: only that anomaly is reported, and the same history without it
/// is valid. Also injects anomalies into long, valid random histories.
/// </summary>
public sealed class GroupCheckerTests
{
    private const int Observer = 99;

    [Fact]
    public void A_partition_handover_between_members_is_valid() =>
        Finds(
            null,
            6,
            Given(1),
            Read(1, 0, 4),
            Commit(1, 3),
            Ack(1, 3),
            Given(2),
            Read(2, 3, 6),
            Commit(2, 6),
            Ack(2, 6),
            Ask(),
            Told(6)
        );

    [Fact]
    public void A_record_that_no_member_received_is_reported_as_never_delivered() =>
        Finds(GroupAnomaly.NeverDelivered, 4, Given(1), Read(1, 0, 3), Commit(1, 3), Ack(1, 3));

    [Fact]
    public void A_commit_past_an_undelivered_record_is_reported_as_a_skip() =>
        Finds(
            GroupAnomaly.SkippedByCommit,
            6,
            Given(1),
            Read(1, 0, 2),
            Given(2),
            Read(2, 3, 6),
            Commit(2, 6),
            Ack(2, 6),
            Given(3),
            Read(3, 2, 3)
        );

    [Fact]
    public void A_record_delivered_just_before_its_commit_is_not_skipped() =>
        Finds(null, 1, Given(1), Read(1, 0, 1), Commit(1, 1));

    [Fact]
    public void An_offset_below_an_acknowledged_commit_is_a_regression() =>
        Finds(
            GroupAnomaly.CommittedWentBack,
            3,
            Given(1),
            Read(1, 0, 3),
            Commit(1, 2),
            Ack(1, 2),
            Commit(1, 3),
            Ack(1, 3),
            Ask(),
            Told(2)
        );

    [Fact]
    public void An_offset_below_one_returned_earlier_is_a_regression() =>
        Finds(
            GroupAnomaly.CommittedWentBack,
            3,
            Given(1),
            Read(1, 0, 3),
            Commit(1, 3),
            Ask(),
            Told(3),
            Ask(),
            Told(-1)
        );

    [Fact]
    public void A_commit_acknowledged_during_an_offset_fetch_may_be_missing_from_the_response() =>
        Finds(null, 3, Given(1), Read(1, 0, 3), Ask(), Commit(1, 3), Ack(1, 3), Told(-1));

    [Fact]
    public void A_fetched_offset_that_no_member_committed_is_reported() =>
        Finds(GroupAnomaly.CommittedOutOfNowhere, 3, Given(1), Read(1, 0, 3), Commit(1, 3), Ask(), Told(2));

    [Fact]
    public void A_commit_of_a_member_that_lost_the_partition_must_be_refused() =>
        Finds(
            GroupAnomaly.FormerOwnerCommitted,
            3,
            Given(1),
            Read(1, 0, 3),
            Given(2),
            Read(2, 0, 3),
            Commit(2, 3),
            Ack(2, 3),
            Commit(1, 3),
            Ack(1, 3)
        );

    [Fact]
    public void A_member_that_got_the_partition_back_may_commit() =>
        Finds(
            null,
            3,
            Given(1),
            Read(1, 0, 3),
            Given(2),
            Read(2, 0, 3),
            Commit(2, 3),
            Ack(2, 3),
            Given(1),
            Commit(1, 3),
            Ack(1, 3)
        );

    [Fact]
    public void A_late_commit_sent_before_the_next_owner_committed_may_be_accepted() =>
        Finds(
            null,
            3,
            Given(1),
            Read(1, 0, 3),
            Commit(1, 3),
            Given(2),
            Read(2, 0, 3),
            Commit(2, 3),
            Ack(2, 3),
            Ack(1, 3)
        );

    [Fact]
    public void A_rejected_commit_is_not_an_anomaly() =>
        Finds(null, 3, Given(1), Read(1, 0, 3), Given(2), Read(2, 0, 3), Commit(2, 3), Ack(2, 3), Commit(1, 1));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Long_valid_histories_pass_and_every_injected_anomaly_is_found(int seed)
    {
        for (var i = 0; i < 250; i++)
        {
            var random = new Random((seed * 1000) + i);
            var good = GoodLife(random, out var end);
            Assert.Empty(GroupChecker.Check(good, [end]).Findings);
            foreach (var anomaly in Enum.GetValues<GroupAnomaly>())
            {
                var report = GroupChecker.Check(Plant(good, anomaly, random, end), [end]);
                Assert.True(report.CountOf(anomaly) > 0, $"{anomaly} of seed {(seed * 1000) + i} was not found");
            }
        }
    }

    private static GroupEvent Given(int member) => new(0, Assigned, member, 0, 0, 0);

    private static GroupEvent Read(int member, long from, long to) => new(0, Delivered, member, 0, from, to);

    private static GroupEvent Commit(int member, long to) => new(0, Committing, member, 0, 0, to);

    private static GroupEvent Ack(int member, long to) => new(0, Committed, member, 0, 0, to);

    private static GroupEvent Ask() => new(0, Asked, Observer, 0, 0, 0);

    private static GroupEvent Told(long to) => new(0, GroupEventKind.Told, Observer, 0, 0, to);

    private static void Finds(GroupAnomaly? expected, long end, params GroupEvent[] events)
    {
        var findings = GroupChecker.Check(Timed(events), [end]).Findings;

        Assert.Equal(
            expected is { } anomaly ? [anomaly] : Array.Empty<GroupAnomaly>(),
            findings.Select(static f => f.Anomaly).Distinct()
        );
    }

    private static IEnumerable<GroupEvent> Timed(IEnumerable<GroupEvent> events) =>
        events.Select(static (e, i) => e with { At = i + 1 });

    /// <summary>
    /// Generates a valid history in which a partition passes between members. Some crash before committing, so their
    /// records are redelivered.
    /// </summary>
    private static List<GroupEvent> GoodLife(Random random, out long end)
    {
        var events = new List<GroupEvent>();
        var (committed, delivered) = (0L, 0L);
        for (var member = 0; member < 12; member++)
        {
            events.Add(Given(member));
            var position = committed;
            for (var poll = 0; poll < 3; poll++)
            {
                var next = position + 1 + random.Next(5);
                events.Add(Read(member, position, next));
                delivered = Math.Max(delivered, next);
                position = next;
                if (random.Next(3) == 0 && poll > 0)
                    break;
                events.AddRange([Commit(member, position), Ack(member, position), Ask(), Told(position)]);
                committed = position;
            }
        }

        end = delivered;
        return [.. Timed(events)];
    }

    private static IEnumerable<GroupEvent> Plant(List<GroupEvent> good, GroupAnomaly anomaly, Random random, long end)
    {
        var commits = good.Where(static e => e.Kind == Committed).ToList();
        var late = commits[commits.Count / 2];
        return anomaly switch
        {
            GroupAnomaly.NeverDelivered => Without(good, random.NextInt64(end)),
            GroupAnomaly.SkippedByCommit => Without(good, random.NextInt64(late.To)),
            GroupAnomaly.CommittedWentBack => Timed([.. good, Ask(), Told(commits[random.Next(commits.Count - 1)].To)]),
            GroupAnomaly.CommittedOutOfNowhere => Timed([.. good, Ask(), Told(commits[^1].To + 1)]),
            GroupAnomaly.FormerOwnerCommitted => Timed([
                .. good,
                Commit(commits[0].Actor, commits[0].To),
                Ack(commits[0].Actor, commits[0].To),
            ]),
            _ => throw new InvalidOperationException($"Unknown anomaly {anomaly}."),
        };
    }

    /// <summary>Copies the history, omitting the delivery of one record.</summary>
    private static IEnumerable<GroupEvent> Without(List<GroupEvent> good, long offset) =>
        good.SelectMany(e =>
            e.Kind != Delivered || offset < e.From || offset >= e.To
                ? [e]
                : new[] { e with { To = offset }, e with { From = offset + 1 } }
        );
}
