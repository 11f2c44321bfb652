namespace RaftLog.Exchange.Transactions;

/// <summary>
/// Two producers take turns: one begins a transaction, the other commits a transaction meanwhile, and the first aborts
/// after a delay. Tailing consumers receive nothing until the abort, and then the committed records. Consumers that
/// start later receive the same records.
/// </summary>
internal static class LateAborts
{
    private const string Topic = "late-aborts";
    private const int Rounds = 12;
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(100);

    internal static async Task RunAsync(Broker broker, IReadOnlyList<Follower> followers)
    {
        await broker.CreateTopicAsync(Topic);
        using var waiting = new FollowerSet(followers, Topic);
        using var one = broker.Producer("one");
        using var other = broker.Producer("other");
        var all = new List<Line>();
        for (var round = 1; round <= Rounds; round++)
        {
            var (aborting, committing) = round % 2 == 0 ? (one, other) : (other, one);
            var keys = Enumerable.Range(0, round).ToList();
            aborting.BeginTransaction();
            await Line.WriteAsync(aborting, Topic, keys, "aborted");
            committing.BeginTransaction();
            var committed = await Line.WriteAsync(committing, Topic, keys, "committed");
            committing.CommitTransaction(Tool.TimeMax);
            await Line.WriteAsync(aborting, Topic, keys, "aborted");
            await waiting.ExpectSilenceAsync(Lateness);
            aborting.AbortTransaction(Tool.TimeMax);
            await waiting.ExpectAsync(committed);
            all.AddRange(committed);
        }

        using var later = new FollowerSet(followers, Topic);
        await later.ExpectAsync(all);
        await Task.WhenAll(waiting.ExpectSilenceAsync(Lateness), later.ExpectSilenceAsync(Lateness));
    }
}
