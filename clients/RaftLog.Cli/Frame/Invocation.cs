using System.CommandLine.Parsing;

namespace RaftLog.Cli;

/// <summary>One run of a verb: its values, its cluster, and where it prints.</summary>
internal sealed class Invocation : IAsyncDisposable
{
    private readonly ParseResult _line;
    private readonly CancellationTokenSource _end;
    private readonly CancellationToken _interrupt;
    private Connection? _connection;

    internal Invocation(CommandTree tree, ParseResult line, Surroundings surroundings, CancellationToken interrupt)
    {
        (Tree, _line, Surroundings, _interrupt) = (tree, line, surroundings, interrupt);
        var globals = tree.Globals;
        _end = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        Timeout = GetIfRight(globals.Timeout);
        if (Timeout is { } timeout) _end.CancelAfter(timeout);
        var hasColor = !GetIfRight(globals.NoColor) && surroundings.Variable("NO_COLOR") is null && surroundings.Variable("TERM") != "dumb";
        Terminal = new Terminal(surroundings) { IsQuiet = GetIfRight(globals.Quiet), IsVerbose = GetIfRight(globals.Verbose), HasColor = hasColor };
        Output = new Printer(surroundings, GetIfRight(globals.Output), Terminal);
    }

    internal CommandTree Tree { get; }

    internal Surroundings Surroundings { get; }

    /// <summary>Stdout.</summary>
    internal Printer Output { get; }

    /// <summary>Stderr, and whoever sits there.</summary>
    internal Terminal Terminal { get; }

    /// <summary>Ends at Ctrl-C, and when the time of <c>--timeout</c> is over.</summary>
    internal CancellationToken Token => _end.Token;

    /// <summary>True after Ctrl-C.</summary>
    internal bool IsInterrupted => _interrupt.IsCancellationRequested;

    internal TimeSpan? Timeout { get; }

    internal bool IsDryRun => Get(Tree.Globals.DryRun);

    /// <summary>For a verb that has said itself what went wrong. Others throw.</summary>
    internal ExitCode ExitCode { get; set; }

    /// <summary>The cluster that flags, variables and profile name.</summary>
    /// <exception cref="CliException">They are wrong.</exception>
    internal Connection Connection => _connection ??= new Connection(this, ConnectionSettings.Of(this));

    internal T Get<T>(Option<T> option) => _line.GetValue(option)!; // T says whether it may be null

    internal T Get<T>(Argument<T> argument) => _line.GetValue(argument)!; // likewise

    /// <summary>True when the command line names the option.</summary>
    internal bool Has(Option option) => _line.GetResult(option) is { Implicit: false };

    /// <summary>A client that has reached the cluster. It belongs to this run.</summary>
    internal Task<RaftLogClient> ConnectAsync() => Connection.ClientAsync();

    /// <summary>What to throw for words that are right each, and do not fit together.</summary>
    internal CliException WrongUse(string why) => Cli.WrongUse.Of(_line.CommandResult.Command, why);

    /// <summary>A text that ends with a command to paste, which then goes to this run's cluster.</summary>
    internal string Advise(string text) => AdvisedCommands.LeadTo(AdvisedCommands.FlagsOf(this), text);

    /// <summary>The same for what a failure says to try.</summary>
    internal CliException Advise(CliException failure) => AdvisedCommands.LeadTo(AdvisedCommands.FlagsOf(this), failure);

    /// <summary>Makes changes and prints how each went; with <c>--dry-run</c> it only prints them. One that fails does not stop the others.</summary>
    /// <param name="kind">What scripts know the result by.</param>
    /// <param name="changes">In order.</param>
    internal Task ApplyAsync(string kind, params IReadOnlyList<Change> changes) => Changes.ApplyAsync(this, kind, changes);

    /// <summary>As <see cref="ApplyAsync"/>, for what cannot be undone: shows the plans and asks first, unless <c>--yes</c> is given.</summary>
    internal Task ConfirmAndApplyAsync(string kind, params IReadOnlyList<Change> changes) => ConfirmAndApplyAtAsync(_connection?.Settings.BootstrapServers, kind, changes);

    /// <summary>As <see cref="ConfirmAndApplyAsync"/>, with the address that the question names.</summary>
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

    /// <summary>A wrong command line is refused in the format that it asks for, as far as that can be read.</summary>
    private T? GetIfRight<T>(Option<T> option) =>
        _line.Errors.Any(error => (error.SymbolResult as OptionResult ?? error.SymbolResult?.Parent as OptionResult)?.Option == option) ? default : _line.GetValue(option);
}
