using RaftLog.Client;
using RaftLog.HandlerLoads;

// One load of a hosted handler; bench/compare-handlers runs each with this client and with an earlier release's.
if (args is not [var servers, var load])
{
    Console.Error.WriteLine(
        "usage: BOOTSTRAP trivial|healthy|poison|few-keys|few-keys-per-partition|one-key|one-key-per-partition|stops"
    );
    return 2;
}

await using var backlog = new Backlog(servers);
var ordering = load.EndsWith("-per-partition", StringComparison.Ordinal) ? Ordering.PerPartition : Ordering.PerKey;
Console.WriteLine(
    await (
        load switch
        {
            "trivial" => Loads.TrivialAsync(backlog),
            "healthy" => Loads.PoisonAsync(backlog, poisonEvery: int.MaxValue),
            "poison" => Loads.PoisonAsync(backlog, poisonEvery: 1000),
            "few-keys" or "few-keys-per-partition" => Loads.FewKeysAsync(backlog, keys: 40, ordering),
            "one-key" or "one-key-per-partition" => Loads.FewKeysAsync(backlog, keys: 1, ordering),
            "stops" => Loads.StopsAsync(backlog),
            _ => throw new ArgumentException($"There is no load '{load}'."),
        }
    )
);
return 0;
