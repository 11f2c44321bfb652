using RaftLog.ClientLoads;

// One load by one client in a process of its own; bench/compare-clients starts them in turn.
if (args is not [var client, var load, .. { Length: 6 } rest])
{
    Console.Error.WriteLine(
        "usage: raftlog|confluent produce|consume|one|latency BOOTSTRAP TOPIC PARTITIONS BYTES SECONDS LINGER-MS"
    );
    return 2;
}

var options = LoadOptions.Parse(rest);
await using IContender contender =
    client == "raftlog" ? new RaftLogContender(options) : new ConfluentContender(options);
Console.WriteLine(
    await (
        load switch
        {
            "produce" => Loads.ProduceAsync(contender, options),
            "consume" => Loads.ConsumeAsync(contender, options),
            "one" => Loads.SendOneByOneAsync(contender, options),
            "latency" => Loads.EndToEndAsync(contender, options),
            _ => throw new ArgumentException($"There is no load '{load}'."),
        }
    )
);
return 0;
