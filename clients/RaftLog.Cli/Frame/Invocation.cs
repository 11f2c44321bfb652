using System.CommandLine.Parsing;

namespace RaftLog.Cli;

/// <summary>One execution of a command: its parsed arguments, cluster connection and output.</summary>
internal sealed class Invocation : IAsyncDisposable
{
    private readonly ParseResult _line;
    private readonly CancellationTokenSource _end;
    private readonly CancellationToken _interrupt;
    private Connection? _connection;

    internal Invocation(CliRootCommand tree, ParseResult line, CliEnvironment cliEnvironment, CancellationToken interrupt)
    {
        (Tree, _line, CliEnvironment, _interrupt) = (tree, line, cliEnvironment, interrupt);
        var globals = tree.Globals;
        _end = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        Timeout = GetIfRight(globals.Timeout);
        if (Timeout is { } timeout) _end.CancelAfter(timeout);
        var hasColor = !GetIfRight(globals.NoColor) && cliEnvironment.Variable("NO_COLOR") is null && cliEnvironment.Variable("TERM") != "dumb";
        Terminal = new Terminal(cliEnvironment) { IsQuiet = GetIfRight(globals.Quiet), IsVerbose = GetIfRight(globals.Verbose), HasColor = hasColor };
        Output = new Printer(cliEnvironment, GetIfRight(globals.Output), Terminal);
    }

    internal CliRootCommand Tree { get; }

    internal CliEnvironment CliEnvironment { get; }

    /// <summary>Prints results to stdout.</summary>
    internal Printer Output { get; }

    /// <summary>Prints messages and prompts to stderr.</summary>
    internal Terminal Terminal { get; }

    /// <summary>Cancelled by Ctrl-C or when <c>--timeout</c> expires.</summary>
    internal CancellationToken Token => _end.Token;

    /// <summary>True after Ctrl-C.</summary>
    internal bool IsInterrupted => _interrupt.IsCancellationRequested;

    internal TimeSpan? Timeout { get; }

    internal bool IsDryRun => Get(Tree.Globals.DryRun);

    /// <summary>Set by a command that has already printed its own failure. Other commands throw.</summary>
    internal ExitCode ExitCode { get; set; }

    /// <summary>The connection to the cluster selected by flags, environment variables and profile.</summary>
    /// <exception cref="CliException">The connection settings are invalid.</exception>
    internal Connection Connection => _connection ??= new Connection(this, ConnectionSettings.Of(this));

    internal T Get<T>(Option<T> option) => _line.GetValue(option)!; // T carries the nullability

    internal T Get<T>(Argument<T> argument) => _line.GetValue(argument)!; // T carries the nullability

    /// <summary>True if the option was given on the command line.</summary>
    internal bool Has(Option option) => _line.GetResult(option) is { Implicit: false };

    /// <summary>Returns a connected client, owned by this invocation.</summary>
    internal Task<RaftLogClient> ConnectAsync() => Connection.ClientAsync();

    /// <summary>Creates a usage error for arguments that are valid individually but not in combination.</summary>
    internal CliException WrongUse(string why) => UsageErrors.Of(_line.CommandResult.Command, why);

    /// <summary>Adds this invocation's connection flags to the suggested command at the end of the text.</summary>
    internal string Advise(string text) => SuggestedCommands.LeadTo(SuggestedCommands.FlagsOf(this), text);

    /// <summary>Adds this invocation's connection flags to a failure's advice.</summary>
    internal CliException Advise(CliException failure) => SuggestedCommands.LeadTo(SuggestedCommands.FlagsOf(this), failure);

    /// <summary>
    /// Applies the changes and prints each outcome; with <c>--dry-run</c>, only prints the plans. A failed change does not stop the others.
    /// </summary>
    /// <param name="kind">The <c>kind</c> that identifies the result in machine-readable output.</param>
    /// <param name="changes">The changes, applied in order.</param>
    internal Task ApplyAsync(string kind, params IReadOnlyList<Change> changes) => Changes.ApplyAsync(this, kind, changes);

    /// <summary>
    /// Like <see cref="ApplyAsync"/>, for irreversible changes: first shows the plans and asks for confirmation, unless <c>--yes</c> is given.
    /// </summary>
    internal Task ConfirmAndApplyAsync(string kind, params IReadOnlyList<Change> changes) => ConfirmAndApplyAtAsync(_connection?.Settings.BootstrapServers, kind, changes);

    /// <summary>Like <see cref="ConfirmAndApplyAsync"/>, but the prompt shows the given address.</summary>
    internal async Task ConfirmAndApplyAtAsync(string? address, string kind, params IReadOnlyList<Change> changes)
    {
        if (changes.Count > 0 && !IsDryRun && !Get(Tree.Globals.Yes)) await Changes.ConfirmAsync(this, changes, address);
        await ApplyAsync(kind, changes);
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is not null) await _connection.DisposeAsync();
        Output.Dispose();
        _end.Dispose();
    }

    /// <summary>Returns an option's value, or the default if it failed to parse. This lets usage errors honor the requested output format.</summary>
    private T? GetIfRight<T>(Option<T> option) =>
        _line.Errors.Any(error => (error.SymbolResult as OptionResult ?? error.SymbolResult?.Parent as OptionResult)?.Option == option) ? default : _line.GetValue(option);
}
