using System.Globalization;
using RaftLog.ClusterSimulator;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.ClusterSimulator.Scale;

// Simulates clusters of real brokers. See docs/internals/testing/cluster-simulator.md.
#if RAFTLOG_BUGBANK
if (args is ["bugbank", .. var bugs])
    return await BugSearch.RunAsync(bugs);
#endif
if (args is ["scale", .. var sizes])
    return await ScaleCommand.RunAsync(sizes);
var model = Model.All.FirstOrDefault(each => args.Contains(each.Name), Model.All[0]);
var flags = args.Where(static arg => arg is "--trace" or "--replay").ToList();
if (
    args.Except([.. flags, model.Name]).ToList() is not ["--seed" or "--seeds", var range]
    || !ulong.TryParse(range.Split("..")[0], CultureInfo.InvariantCulture, out var first)
    || !ulong.TryParse(range.Split("..")[^1], CultureInfo.InvariantCulture, out var last)
)
{
    Console.Error.WriteLine(
        $"usage: [{string.Join('|', Model.All.Select(static each => each.Name))}] (--seeds A..B | --seed S) [--trace] [--replay]"
    );
    return 2;
}

var (counts, failed, simulated) = (new SortedDictionary<string, long>(StringComparer.Ordinal), 0UL, TimeSpan.Zero);
var (seed, hash) = (first, 0UL);
AppDomain.CurrentDomain.UnhandledException += (_, _) => Console.WriteLine($"FAIL --seed {seed}: the process crashes");
for (; seed <= last; seed++)
{
    var run = await model.RunAsync(seed, flags.Contains("--trace") ? Console.Out : null);
    var violation = run.Violation;
    if (flags.Contains("--replay") && (await model.RunAsync(seed)).World.TraceHash != run.World.TraceHash)
        violation ??= new Violation("RunsAreDeterministic", "the second run has another trace");
    if (violation is not null)
        Console.WriteLine($"FAIL {model.Name} --seed {seed}: {violation}");
    foreach (var (step, count) in run.World.Counts)
        counts[step] = counts.GetValueOrDefault(step) + count;
    (failed, simulated) = (failed + (violation is null ? 0UL : 1UL), simulated + run.World.Now);
    hash = (hash * 31) + run.World.TraceHash;
}

Console.WriteLine(string.Join(", ", counts.Select(static count => $"{count.Key} {count.Value}")));
Console.WriteLine(
    $"{simulated.TotalSeconds:F0} s simulated in {Environment.CpuUsage.TotalTime.TotalSeconds:F1} s of CPU time; trace hash {hash:x16}"
);
Console.WriteLine($"{last - first + 1 - failed} passed, {failed} failed, 0 skipped");
return failed == 0 ? 0 : 1;
