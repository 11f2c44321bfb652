using System.CommandLine.Parsing;

namespace RaftLog.Cli;

/// <summary>One execution of a command: its parsed arguments, cluster connection and output.</summary>
internal sealed class Invocation : IAsyncDisposable
{
    private readonly ParseResult _parseResult;
    private readonly CancellationTokenSource _cancellation;
    private readonly CancellationToken _interrupt;
    private Connection? _connection;

    internal Invocation(
        CliRootCommand root,
        ParseResult parseResult,
        CliEnvironment cliEnvironment,
        CancellationToken interrupt
    )
    {
        (Root, _parseResult, CliEnvironment, _interrupt) = (root, parseResult, cliEnvironment, interrupt);
        var globals = root.Globals;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        Timeout = GetIfValid(globals.Timeout);
        if (Timeout is { } timeout)
            _cancellation.CancelAfter(timeout);
        var hasColor =
            !GetIfValid(globals.NoColor)
            && cliEnvironment.Variable("NO_COLOR") is null
            && cliEnvironment.Variable("TERM") != "dumb";
        Terminal = new Terminal(cliEnvironment)
        {
            IsQuiet = GetIfValid(globals.Quiet),
            IsVerbose = GetIfValid(globals.Verbose),
            HasColor = hasColor,
        };
        Output = new Printer(cliEnvironment, GetIfValid(globals.Output), Terminal);
    }

    internal CliRootCommand Root { get; }

    internal CliEnvironment CliEnvironment { get; }

    /// <summary>Prints results to stdout.</summary>
    internal Printer Output { get; }

    /// <summary>Prints messages and prompts to stderr.</summary>
    internal Terminal Terminal { get; }

    /// <summary>Cancelled by Ctrl-C or when <c>--timeout</c> expires.</summary>
    internal CancellationToken Token => _cancellation.Token;

    /// <summary>True after Ctrl-C.</summary>
    internal bool IsInterrupted => _interrupt.IsCancellationRequested;

    internal TimeSpan? Timeout { get; }

    internal bool IsDryRun => Get(Root.Globals.DryRun);

    /// <summary>Set by a command that has already printed its own failure. Other commands throw.</summary>
    internal ExitCode ExitCode { get; set; }

    /// <summary>The connection to the cluster selected by flags, environment variables and profile.</summary>
    /// <exception cref="CliException">The connection settings are invalid.</exception>
    internal Connection Connection => _connection ??= new Connection(this, ConnectionSettings.Resolve(this));

    /// <exception cref="CliException">A value of <c>-X</c> is invalid.</exception>
    internal ClientSettings ClientSettings => field ??= new ClientSettings(this);

    internal T Get<T>(Option<T> option) => _parseResult.GetValue(option)!; // T carries the nullability

    internal T Get<T>(Argument<T> argument) => _parseResult.GetValue(argument)!; // T carries the nullability

    /// <summary>True if the option was given on the command line.</summary>
    internal bool Has(Option option) => _parseResult.GetResult(option) is { Implicit: false };

    /// <summary>Returns an option's value as it was typed; null if the option is absent.</summary>
    internal string? TextOf(Option option) =>
        _parseResult.GetResult(option)?.Tokens is [var token] ? token.Value : null;

    /// <summary>Returns a connected client, owned by this invocation.</summary>
    internal Task<RaftLogClient> ConnectAsync() => Connection.ClientAsync();

    internal async Task<AdminClient> ConnectAdminAsync() => (await ConnectAsync()).Admin;

    /// <summary>Creates a usage error for arguments that are valid individually but not in combination.</summary>
    internal CliException UsageError(string why) => UsageErrors.Create(_parseResult.CommandResult.Command, why);

    /// <summary>Adds this invocation's connection flags to the suggested command at the end of the text.</summary>
    internal string WithConnectionFlags(string text) =>
        SuggestedCommands.InsertFlags(SuggestedCommands.FlagsOf(this), text);

    /// <summary>Adds this invocation's connection flags to a failure's advice.</summary>
    internal CliException WithConnectionFlags(CliException failure) =>
        SuggestedCommands.InsertFlags(SuggestedCommands.FlagsOf(this), failure);

    /// <summary>
    /// Applies the changes and prints each outcome; with <c>--dry-run</c>, only prints the plans. A failed change does
    /// not stop the others.
    /// </summary>
    /// <param name="kind">The <c>kind</c> that identifies the result in machine-readable output.</param>
    /// <param name="changes">The changes, applied in order.</param>
    internal Task ApplyAsync(string kind, params IReadOnlyList<PlannedChange> changes) =>
        ChangeRunner.ApplyAsync(this, kind, changes);

    /// <summary>
    /// Like <see cref="ApplyAsync"/>, for irreversible changes: first shows the plans and asks for confirmation, unless
    /// <c>--yes</c> is given.
    /// </summary>
    internal Task ConfirmAndApplyAsync(string kind, params IReadOnlyList<PlannedChange> changes) =>
        ConfirmAndApplyAtAsync(_connection?.Settings.BootstrapServers, kind, changes);

    /// <summary>Applies a change that may or may not be irreversible.</summary>
    internal Task ConfirmIfNeededAndApplyAsync(string kind, PlannedChange change, bool needsConfirmation) =>
        needsConfirmation ? ConfirmAndApplyAsync(kind, change) : ApplyAsync(kind, change);

    /// <summary>Like <see cref="ConfirmAndApplyAsync"/>, but the prompt shows the given address.</summary>
    internal async Task ConfirmAndApplyAtAsync(
        string? address,
        string kind,
        params IReadOnlyList<PlannedChange> changes
    )
    {
        if (changes.Count > 0 && !IsDryRun && !Get(Root.Globals.Yes))
            await ChangeRunner.ConfirmAsync(this, changes, address);
        await ApplyAsync(kind, changes);
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        Output.Dispose();
        _cancellation.Dispose();
    }

    /// <summary>
    /// Returns an option's value, or the default if it failed to parse. This lets usage errors honor the requested
    /// output format.
    /// </summary>
    private T? GetIfValid<T>(Option<T> option) =>
        _parseResult.Errors.Any(error =>
            (error.SymbolResult as OptionResult ?? error.SymbolResult?.Parent as OptionResult)?.Option == option
        )
            ? default
            : _parseResult.GetValue(option);
}
