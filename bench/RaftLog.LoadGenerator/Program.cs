using System.Globalization;
using RaftLog.LoadGenerator.Cases;
using RaftLog.LoadGenerator.Clients;
using RaftLog.LoadGenerator.Compaction;
using RaftLog.LoadGenerator.Fairness;
using RaftLog.LoadGenerator.Groups;
using RaftLog.LoadGenerator.Prototype;
using RaftLog.LoadGenerator.RaftLayer;
using RaftLog.LoadGenerator.Reporting;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Witness;

// Run socket completions inline, so the client also avoids thread pool hops. The runtime reads this variable when the
// first socket is created.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");

if (args is ["raft-layer", var root, var bytes, var outstanding, var seconds])
    return await LayerProgram.RunAsync(root, Parse(bytes), Parse(outstanding), TimeSpan.FromSeconds(Parse(seconds)));

if (args is ["prototype", .. [_, _, _, ..] prototype])
    return PrototypeBroker.Run(prototype);

if (args is ["group-commits", var broker, var brokers, var groups, var connections, var committing])
    return await CommitProgram.RunAsync(
        broker,
        Parse(brokers),
        Parse(groups),
        Parse(connections),
        TimeSpan.FromSeconds(Parse(committing))
    );

if (args is ["witness-cost", var third, var measuring])
    return await WitnessProgram.RunAsync(third, TimeSpan.FromSeconds(Parse(measuring)));

if (args is ["fairness", var shared, var turns, var each, var durability, .. { Length: <= 1 } linger])
    return await FairnessProgram.RunAsync(
        shared,
        Parse(turns),
        TimeSpan.FromSeconds(Parse(each)),
        durability,
        linger is [var ms] ? Parse(ms) : 0
    );

if (args is ["compaction", var compacting, var kafka, var records, var keys, var repeats, var codec])
    return await CompactionProgram.RunAsync(compacting, kafka, Parse(records), Parse(keys), Parse(repeats), codec);

if (args is ["greedy", var kind, var at])
    return await GreedyClient.RunAsync(kind, at);

if (args is ["clients", var served, var loads, var runs, var lasting, .. var named])
    return await ClientProgram.RunAsync(served, loads, Parse(runs), Parse(lasting), string.Join(' ', named));

var options = new Dictionary<string, string>();
for (var i = 0; i + 1 < args.Length; i += 2)
    options[args[i].TrimStart('-')] = args[i + 1];
string[] known =
[
    "raftlog",
    "previous",
    "kafka",
    "nats",
    "jraft",
    "only",
    "rounds",
    "seconds",
    "dir",
    "out",
    "matrix",
    "ceilings",
    "warm",
    "perf",
];
if (args.Length == 0 || args.Length % 2 != 0 || options.Keys.FirstOrDefault(k => !known.Contains(k)) is not null)
{
    Console.Error.WriteLine(
        $$"""
        usage: bench/compare [--raftlog BROKER] [--previous BROKER] [--kafka FOLDER] [--nats SCRIPT] [--jraft SCRIPT] [options]
          --only CASES     of {{string.Join(
            ", ",
            AcceptanceTable.Cases(TimeSpan.Zero, TimeSpan.Zero).Select(static c => c.Key)
        )}}; by default all
          --rounds N       default 5            --seconds S    of each measured part, default 5
          --warm S         of the same load before each measured part, default 2. A JVM is first loaded until its CPU per GB is stable
          --ceilings 0|1   also beside a prototype that does the least a log has to; by default with all cases
          --matrix TEXT    everything else too, once: all (several hours), or what has TEXT in its name, as "RaftLog x 3: 1 KiB, 100"
          --perf FOLDER    a profile of each measured part (linux-perf; DOTNET_PerfMapEnabled=1 gives it names)
          --dir FOLDER     data of running systems   --out FOLDER   results: report.md, measurements.json, pictures
        A system without a path is left out. bench/README.md has more.
        """
    );
    return 2;
}

var work = Directory
    .CreateDirectory(options.GetValueOrDefault("dir", Path.Combine(Path.GetTempPath(), "raftlog-bench")))
    .FullName;
var paths = new SystemPaths(
    options.GetValueOrDefault("raftlog"),
    options.GetValueOrDefault("kafka"),
    options.GetValueOrDefault("nats"),
    options.GetValueOrDefault("jraft"),
    work
)
{
    Previous = options.GetValueOrDefault("previous"),
};
var duration = TimeSpan.FromSeconds(Number("seconds", 5));
var warmUp = TimeSpan.FromSeconds(Number("warm", 2));
var cases = AcceptanceTable.Cases(duration, warmUp);
var only = options.TryGetValue("only", out var list) ? list.Split(',', StringSplitOptions.RemoveEmptyEntries) : null;
if (only?.FirstOrDefault(key => cases.All(c => c.Key != key) && key != "none") is { } unknown)
{
    Console.Error.WriteLine($"There is no case '{unknown}'.");
    return 2;
}

if (only is not null)
    cases = [.. cases.Where(c => only.Contains(c.Key))];
var ceilings = Number("ceilings", only is null ? 1 : 0) == 1 ? Ceiling.All(duration, warmUp) : [];
var wanted = options.GetValueOrDefault("matrix", "none");
var matrix = Matrix
    .Contenders(duration, warmUp)
    .Where(c => wanted == "all" || c.ToString().Contains(wanted, StringComparison.Ordinal))
    .ToList();
var results = new ResultFolder(options.GetValueOrDefault("out", Path.Combine(work, "results")), cases, ceilings);
await new Comparison(paths, results, options.GetValueOrDefault("perf")).RunAsync(
    Matchup.Plan(cases, ceilings, matrix, Number("rounds", 5))
);
Console.WriteLine($"\n{results.Write()}");
return results.HasFailures ? 1 : 0;

int Number(string name, int otherwise) => options.TryGetValue(name, out var text) ? Parse(text) : otherwise;

static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
