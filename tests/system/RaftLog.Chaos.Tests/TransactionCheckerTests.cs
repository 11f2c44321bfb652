using RaftLog.Chaos.Transactions;
using static RaftLog.Chaos.Transactions.TransactionAnomaly;

namespace RaftLog.Chaos.Tests;

/// <summary>
/// Each test injects one defect at a random position in many valid random histories, and expects exactly the matching
/// anomalies.
/// </summary>
public sealed class TransactionCheckerTests
{
    private const int Histories = 100;

    [Fact]
    public void Aborts_retries_and_in_doubt_commits_with_either_outcome_are_valid() =>
        Finds(static (history, _) => history);

    [Fact]
    public void Unprocessed_input_is_reported_as_missing() =>
        Finds(
            static (history, _) => history with { InputEnds = [history.InputEnds[0], history.InputEnds[1] + 1] },
            Missing
        );

    [Fact]
    public void A_group_without_any_result_is_missing() =>
        Finds(static (history, _) => history with { Groups = [.. history.Groups, "idle"] }, Missing);

    [Fact]
    public void Offsets_committed_without_their_output_records_are_reported_as_missing_results() =>
        Finds(
            static (history, some) =>
                Told(
                    Read(history, history.Final.Where(r => r.Transaction != some.Transaction)),
                    some.Transaction,
                    Outcome.InDoubt
                ),
            Missing
        );

    [Fact]
    public void A_record_appended_twice_is_a_duplicate() =>
        Finds(
            static (history, some) => Read(history, [.. history.Final, some with { Offset = long.MaxValue }]),
            Doubled
        );

    [Fact]
    public void Input_also_committed_by_a_zombie_is_a_duplicate() =>
        Finds(
            static (history, some) =>
                Told(
                    Read(history, [.. history.Final, some with { Transaction = "zombie" }]),
                    "zombie",
                    Outcome.Committed
                ),
            Doubled
        );

    [Fact]
    public void Swapped_results_are_reported_as_reordered() =>
        Finds(
            static (history, some) =>
            {
                var other = history.Final.First(r => r.Route == some.Route && r != some);
                return Read(
                    history,
                    history.Final.Select(r =>
                        r == some ? other
                        : r == other ? some
                        : r
                    )
                );
            },
            Reordered
        );

    [Fact]
    public void Records_of_an_aborted_transaction_must_not_be_read() =>
        Finds(static (history, some) => Told(history, some.Transaction, Outcome.Aborted), AbortedVisible);

    [Fact]
    public void Records_whose_commit_was_never_requested_must_not_be_read() =>
        Finds(static (history, some) => Told(history, some.Transaction, Outcome.Open), AbortedVisible);

    [Fact]
    public void An_aborted_record_is_reported_even_if_only_temporarily_visible() =>
        Finds(
            static (history, some) =>
                Told(
                    history with
                    {
                        Live = [some with { Transaction = "early" }, .. history.Live],
                    },
                    "early",
                    Outcome.Aborted
                ),
            AbortedVisible,
            ReadersDisagree
        );

    [Fact]
    public void A_transaction_that_lacks_a_record_is_torn() =>
        Finds(static (history, some) => Read(history, history.Final.Where(r => r != some)), Missing, Torn);

    [Fact]
    public void A_lost_commit_is_reported_even_if_another_transaction_processed_its_input() =>
        Finds(static (history, _) => Told(history, "forgotten", Outcome.Committed), CommitLost);

    [Fact]
    public void A_record_that_one_reader_skipped_is_a_disagreement() =>
        Finds(
            static (history, some) => history with { Live = [.. history.Live.Where(r => r != some)] },
            ReadersDisagree
        );

    [Fact]
    public void A_record_that_moved_to_another_offset_is_a_disagreement() =>
        Finds(
            static (history, some) =>
                history with
                {
                    Final = [.. history.Final.Select(r => r == some ? r with { Offset = r.Offset + 1 } : r)],
                },
            ReadersDisagree
        );

    private static void Finds(
        Func<TransactionHistory, Result, TransactionHistory> plant,
        params TransactionAnomaly[] expected
    ) => Assert.All(Enumerable.Range(0, Histories), seed =>
        {
            var random = new Random(seed);
            var good = Good(random);

            var findings = TransactionChecker.Check(plant(good, good.Final[random.Next(good.Final.Count)]));

            Assert.Equal(expected, findings.Select(static f => f.Anomaly).Distinct().Order());
        });

    private static TransactionHistory Read(TransactionHistory history, IEnumerable<Result> results) =>
        history with
        {
            Live = [.. results],
            Final = [.. results],
        };

    private static TransactionHistory Told(TransactionHistory history, string transaction, Outcome outcome) =>
        history with
        {
            Attempts = new Dictionary<string, Attempt>(history.Attempts)
            {
                [transaction] = history.Attempts.GetValueOrDefault(transaction) with { Outcome = outcome },
            },
        };

    private static TransactionHistory Good(Random random)
    {
        string[] groups = ["one", "other"];
        long[] ends = [random.Next(6, 12), random.Next(6, 12)];
        var positions = groups
            .SelectMany(group => ends.Select((_, partition) => (group, partition)))
            .ToDictionary(static key => key, static _ => 0);
        var (attempts, results) = (new Dictionary<string, Attempt>(), new List<Result>());
        while (positions.Count > 0)
        {
            var ((group, partition), position) = positions.ElementAt(random.Next(positions.Count));
            var (name, count, outcome) = (
                $"t{attempts.Count}",
                Math.Min(random.Next(1, 5), (int)ends[partition] - position),
                (Outcome)random.Next(4)
            );
            attempts[name] = new Attempt(count * Pipeline.Outputs.Count, outcome);
            if (outcome is Outcome.Open or Outcome.Aborted || (outcome == Outcome.InDoubt && random.Next(2) == 0))
                continue;
            foreach (var offset in Enumerable.Range(position, count))
            {
                foreach (var topic in Pipeline.Outputs)
                    results.Add(
                        new Result(topic, offset % Pipeline.Partitions, results.Count, group, partition, offset, name)
                    );
            }

            if ((positions[(group, partition)] += count) == ends[partition])
                positions.Remove((group, partition));
        }

        // There is no ordering guarantee across partitions.
        return new TransactionHistory(groups, ends, attempts, results, [.. results.OrderBy(static r => r.Partition)]);
    }
}
