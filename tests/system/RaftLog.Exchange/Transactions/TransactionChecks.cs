namespace RaftLog.Exchange.Transactions;

/// <summary>Runs the transaction and compaction checks for third-party programs against a new broker.</summary>
internal static class TransactionChecks
{
    internal static async Task<int> RunAsync(string bootstrap, string scripts)
    {
        var (checks, broker) = (new Checks(), new Broker(bootstrap));
        var all = Follower.All(bootstrap, scripts);
        foreach (var follower in all)
        {
            if (follower.Lacks is { } why)
                checks.Skip($"{follower.Name} reads", why, follower.NeedsKafka);
        }

        var present = all.FindAll(static f => f.Lacks is null);
        var committed = present.FindAll(static f => f.KnowsTransactions);
        await checks.RunAsync($"every other transaction aborts late, and none of it reaches {Names(committed)}", () =>
            LateAborts.RunAsync(broker, committed)
        );
        await checks.RunAsync($"a compacted topic is read to its end by {Names(present)}", () =>
            CompactedTopic.RunAsync(broker, present, inTransactions: false)
        );
        await checks.RunAsync($"compacted transactions are read to their end by {Names(committed)}", () =>
            CompactedTopic.RunAsync(broker, committed, inTransactions: true)
        );
        await checks.RunAsync(
            "Streamiz counts words exactly once, killed in a transaction and started without its state",
            () => WordCount.RunAsync(broker)
        );
        if (Tool.LacksKafka is { } lacks)
            checks.Skip("kafka-transactions and kafka-features", lacks, needsKafka: true);
        else
            await checks.RunAsync("a transaction stays open for Kafka's tools", () =>
                new TransactionTools(broker, checks).RunAsync()
            );
        return checks.Close();
    }

    private static string Names(List<Follower> followers) => string.Join(", ", followers.Select(static f => f.Name));
}
