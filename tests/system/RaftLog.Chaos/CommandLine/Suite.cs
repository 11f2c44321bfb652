using System.CommandLine;
using RaftLog.Chaos.Disks;

namespace RaftLog.Chaos.CommandLine;

/// <summary>A subcommand that runs one suite. Every suite takes <c>--broker</c> in addition to its flags.</summary>
internal sealed record Suite(string Name, string Description, Flag[] OwnFlags, Func<SuiteRun, Task> Body)
{
    internal Command ToCommand()
    {
        var command = new Command(Name, Description);
        foreach (var flag in OwnFlags.Prepend(Flags.Broker))
            command.Add(flag.ToOption());
        command.SetAction((parsed, _) => RunAsync(new SuiteRun(parsed)));
        return command;
    }

    private async Task<int> RunAsync(SuiteRun run)
    {
        Mounts.EnterNamespace(Environment.GetCommandLineArgs()[1..]);

        // An unhandled exception on another thread would otherwise end the program before it prints the totals.
        AppDomain.CurrentDomain.UnhandledException += (_, failure) =>
        {
            run.Verdict.Abort((Exception)failure.ExceptionObject);
            Environment.Exit(run.Verdict.Close());
        };
        try
        {
            await Body(run);
        }
        catch (Exception e)
        {
            run.Verdict.Abort(e);
        }

        return run.Verdict.Close();
    }
}
