using System.Globalization;
using RaftLog.LoadGenerator.Cases;
using RaftLog.LoadGenerator.Clients;
using RaftLog.LoadGenerator.Fairness;
using RaftLog.LoadGenerator.RaftLayer;
using RaftLog.LoadGenerator.Reporting;
using RaftLog.LoadGenerator.Systems;

// Run socket completions inline, so the client also avoids thread pool hops. The runtime reads this variable when the
// first socket is created.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");

if (args is ["raft-layer", var root, var bytes, var outstanding, var seconds])
    return await LayerProgram.RunAsync(root, Parse(bytes), Parse(outstanding), TimeSpan.FromSeconds(Parse(seconds)));

if (args is ["fairness", var shared, var turns, var each, var durability, .. { Length: <= 1 } linger])
    return await FairnessProgram.RunAsync(
        shared,
        Parse(turns),
        TimeSpan.FromSeconds(Parse(each)),
        durability,
        linger is [var ms] ? Parse(ms) : 0
    );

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
    "warm",
    "perf",
];
if (args.Length == 0 || args.Length % 2 != 0 || options.Keys.FirstOrDefault(k => !known.Contains(k)) is not null)
{
    Console.Error.WriteLine(
        $$"""
        usage: bench/compare [--raftlog BROKER] [--kafka FOLDER] [--nats SCRIPT] [--jraft SCRIPT] [options]
          --previous BROKER   compares with this build of RaftLog instead of the other systems
          --only CASES     of {{string.Join(
            ", ",
            AcceptanceTable.Cases(TimeSpan.Zero, TimeSpan.Zero).Select(static c => c.Key)
        )}}; by default all
          --rounds N       default 3            --seconds S    of each measured part, default 20
          --warm S         of the same load before each measured part, default 2. A JVM is first loaded until its CPU per GB is stable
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
var duration = TimeSpan.FromSeconds(Number("seconds", 20));
var warmUp = TimeSpan.FromSeconds(Number("warm", 2));
var cases = AcceptanceTable.Cases(duration, warmUp);
var only = options.TryGetValue("only", out var list) ? list.Split(',', StringSplitOptions.RemoveEmptyEntries) : null;
if (only?.FirstOrDefault(key => cases.All(c => c.Key != key)) is { } unknown)
{
    Console.Error.WriteLine($"There is no case '{unknown}'.");
    return 2;
}

if (only is not null)
    cases = [.. cases.Where(c => only.Contains(c.Key))];
if (paths.Previous is not null)
    cases = AcceptanceTable.BesidePrevious(cases);
var results = new ResultFolder(options.GetValueOrDefault("out", Path.Combine(work, "results")), cases);
await new Comparison(paths, results, options.GetValueOrDefault("perf")).RunAsync(
    Matchup.Plan(cases, Number("rounds", 3))
);
Console.WriteLine($"\n{results.Write()}");
return results.HasFailures ? 1 : 0;

int Number(string name, int otherwise) => options.TryGetValue(name, out var text) ? Parse(text) : otherwise;

static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
