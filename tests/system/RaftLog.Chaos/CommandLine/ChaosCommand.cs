using System.CommandLine;
using System.CommandLine.Invocation;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.CommandLine;

/// <summary>The command line of this program.</summary>
internal static class ChaosCommand
{
    private const int UsageError = 2;

    internal static ParseResult Parse(IReadOnlyList<string> arguments)
    {
        var root = new RootCommand("Injects faults into broker processes. See docs/internals/testing/chaos.md.");
        foreach (var suite in Suites.All)
            root.Add(suite.ToCommand());
        root.Add(CompareReplicas());
        return root.Parse(arguments);
    }

    internal static async Task<int> RunAsync(string[] arguments)
    {
        var parsed = Parse(arguments);
        if (parsed.Action is ParseErrorAction usage)
            usage.ShowTypoCorrections = false; // it suggests -h for every number

        // The proxies share the thread pool with the suites' blocking waits.
        ThreadPool.SetMinThreads(workerThreads: Environment.ProcessorCount + 6, completionPortThreads: 1);

        // The suites take no cancellation token, so Ctrl+C must end the process at once.
        var exitCode = await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
        return parsed.Errors.Count > 0 ? UsageError : exitCode;
    }

    private static Command CompareReplicas()
    {
        var dataDirs = new Argument<string[]>("DATADIR") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("compare-replicas", "Compares the logs of stopped brokers.") { dataDirs };
        command.SetAction(parsed => ReplicaComparison.Run(parsed.GetRequiredValue(dataDirs)));
        return command;
    }
}
