using System.CommandLine.Help;
using System.Text;
using RaftLog.Cli.Completion;

namespace RaftLog.Cli;

/// <summary>
/// Parses the arguments, runs the command, and turns any failure into an exit code and a three-line error message.
/// </summary>
internal static class CliProgram
{
    /// <param name="arguments">The arguments after the program name.</param>
    /// <param name="cliEnvironment">The process environment.</param>
    /// <param name="interrupt">Cancelled by Ctrl-C.</param>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    internal static async Task<int> RunAsync(
        string[] arguments,
        CliEnvironment cliEnvironment,
        CancellationToken interrupt
    )
    {
        var tree = new CommandTree();
        cliEnvironment = cliEnvironment with { Out = new StdoutStream(cliEnvironment.Out) };
        try
        {
            if (arguments is [Suggest.CommandName, .. var completionArguments])
            {
                cliEnvironment.Out.Write(
                    Encoding.UTF8.GetBytes(
                        string.Concat(
                            (await Suggest.ForAsync(tree, completionArguments, cliEnvironment, interrupt)).Select(
                                static word => word + "\n"
                            )
                        )
                    )
                );
                return (int)ExitCode.Success;
            }

            var parseResult = tree.ParseArguments(
                arguments switch
                {
                    ["--version"] => ["version"],
                    ["help", .. var command] => [.. command, "--help"],
                    _ => arguments,
                }
            );
            if (parseResult.Action is HelpAction || arguments.Length == 0)
            {
                cliEnvironment.Out.Write(Encoding.UTF8.GetBytes(HelpText.Of(parseResult.CommandResult.Command)));
                return (int)ExitCode.Success;
            }

            await using var run = new Invocation(tree, parseResult, cliEnvironment, interrupt);
            var failure = UsageErrors.Find(parseResult) ?? await RunAsync((Verb)parseResult.CommandResult.Command, run);
            run.Output.End(failure);
            if (failure is { ExitCode: not ExitCode.Interrupted })
                run.Terminal.WriteError(failure);
            return (int)(failure?.ExitCode ?? run.ExitCode);
        }
        catch (IOException e) when (Printer.IsBrokenPipe(e))
        {
            // The reader closed the pipe, as head does. This is not an error.
            return (int)ExitCode.Success;
        }
        catch (Exception e)
        {
            var failure = Failures.Translate(e) ?? Unexpected("raftlog", e, "Include this message in a bug report.");
            new Terminal(cliEnvironment).WriteError(failure);
            return (int)failure.ExitCode;
        }
    }

    private static async Task<CliException?> RunAsync(Verb verb, Invocation run)
    {
        try
        {
            await verb.RunAsync(run);
            return null;
        }
        catch (OperationCanceledException) when (run.Token.IsCancellationRequested)
        {
            const string Advice =
                "If the command changes something, it may still have done so; check before you retry.";
            return run.IsInterrupted
                ? new CliException(
                    ExitCode.Interrupted,
                    $"{CliRootCommand.PathOf(verb)} did not finish.",
                    "It was interrupted.",
                    Advice
                )
                : new CliException(
                    ExitCode.TimedOut,
                    $"{CliRootCommand.PathOf(verb)} did not finish.",
                    "The --timeout expired.",
                    $"{Advice} Increase --timeout, or look for the cause in the brokers' logs and with 'raftlog cluster health'."
                );
        }
        catch (Exception e) when (!Printer.IsBrokenPipe(e))
        {
            run.Terminal.WriteVerbose(e.ToString().Split('\n'));
            return Failures.Translate(e) is { } failure
                ? run.WithConnectionFlags(failure)
                : Unexpected(
                    CliRootCommand.PathOf(verb),
                    e,
                    "Run it again with --verbose, and include the output in a bug report."
                );
        }
    }

    private static CliException Unexpected(string command, Exception bug, string advice) =>
        new(ExitCode.Failed, $"{command} failed unexpectedly.", $"{bug.GetType().Name}: {bug.Message}", advice);
}
