namespace RaftLog.Chaos.Transactions;

/// <summary>Checks the consumed results against the input and the transaction outcomes that workers reported.</summary>
internal static class TransactionChecker
{
    internal static List<TransactionFinding> Check(TransactionHistory history) =>
        [
            .. ExactlyOnce(history),
            .. InOrder(history),
            .. NothingAborted(history),
            .. AllOrNothing(history),
            .. ReadersAgree(history),
        ];

    private static IEnumerable<TransactionFinding> ExactlyOnce(TransactionHistory history)
    {
        var made = history.Final.ToLookup(static r => (r.Topic, r.Group, r.InputPartition, r.InputOffset));
        return from topic in Pipeline.Outputs
            from name in history.Groups
            from partition in Enumerable.Range(0, history.InputEnds.Count)
            from offset in Enumerable.Range(0, (int)history.InputEnds[partition])
            let results = made[(topic, name, partition, offset)].ToList()
            where results.Count != 1
            select results.Count == 0
                ? new TransactionFinding(
                    TransactionAnomaly.Missing,
                    $"{topic} has nothing by {name} for offset {offset} of partition {partition}"
                )
                : new TransactionFinding(TransactionAnomaly.Doubled, string.Join(" and ", results));
    }

    private static IEnumerable<TransactionFinding> InOrder(TransactionHistory history) =>
        from route in history.Final.DistinctBy(static r => (r.Route, r.InputOffset)).GroupBy(static r => r.Route)
        from pair in route.Zip(route.Skip(1))
        where pair.Second.InputOffset < pair.First.InputOffset
        select new TransactionFinding(TransactionAnomaly.Reordered, $"{pair.Second} after {pair.First}");

    private static IEnumerable<TransactionFinding> NothingAborted(TransactionHistory history) =>
        from result in history.Live.Union(history.Final)
        let outcome = history.Attempts.TryGetValue(result.Transaction, out var attempt) ? attempt.Outcome : Outcome.Open
        where outcome is Outcome.Open or Outcome.Aborted
        select new TransactionFinding(TransactionAnomaly.AbortedVisible, $"{result}, which is {outcome}");

    private static IEnumerable<TransactionFinding> AllOrNothing(TransactionHistory history)
    {
        var visible = history.Final.CountBy(static r => r.Transaction).ToDictionary();
        foreach (var (name, attempt) in history.Attempts)
        {
            var count = visible.GetValueOrDefault(name);
            if (count == 0 && attempt.Outcome == Outcome.Committed)
                yield return new(TransactionAnomaly.CommitLost, name);
            if (count > 0 && count < attempt.Results)
                yield return new(TransactionAnomaly.Torn, $"{name}: {count} of {attempt.Results} records");
        }
    }

    private static IEnumerable<TransactionFinding> ReadersAgree(TransactionHistory history)
    {
        var live = history.Live.ToLookup(static r => (r.Topic, r.Partition));
        var final = history.Final.ToLookup(static r => (r.Topic, r.Partition));
        return from partition in live.Concat(final).Select(static results => results.Key).Distinct()
            where !live[partition].SequenceEqual(final[partition])
            let alike = live[partition]
                .Zip(final[partition])
                .TakeWhile(static pair => pair.First == pair.Second)
                .Count()
            select new TransactionFinding(
                TransactionAnomaly.ReadersDisagree,
                $"record {alike} of {partition}: first [{live[partition].ElementAtOrDefault(alike)}], later [{final[partition].ElementAtOrDefault(alike)}]"
            );
    }
}
