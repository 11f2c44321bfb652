using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace RaftLog.Cli.Completion;

/// <summary>
/// <c>raftlog __suggest WORD... :TYPED</c> prints the completions for the last word, one per line. The colon keeps that
/// argument non-empty, because some shells drop empty arguments. The user is waiting, so the command never prompts,
/// ignores failures, and gives the cluster half a second to respond.
/// </summary>
internal static partial class Suggest
{
    internal const string CommandName = "__suggest";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMilliseconds(500);

    internal static async Task<IEnumerable<string>> ForAsync(
        CliRootCommand tree,
        string[] words,
        CliEnvironment cliEnvironment,
        CancellationToken interrupt
    )
    {
        if (words is not [.. var before, [':', .. var typed]])
            return [];
        var parseResult = tree.ParseArguments(before);
        var command = parseResult.CommandResult.Command;
        var options = HelpText.OptionsOf(command).ToList();
        var option = options.Find(o =>
            o.Arity.MinimumNumberOfValues > 0
            && before is [.., var last]
            && (o.Name == last || o.Aliases.Contains(last))
        );
        var names =
            option == tree.Connection.Profile
                ? NameKind.Profile
                : NamesOf(command, (Symbol?)option ?? NextArgument(parseResult.CommandResult));
        IEnumerable<string> found =
            option is null && typed.StartsWith('-') ? options.Select(static o => o.Name)
            : names is { } kind ? await ReadAsync(kind, tree, parseResult, cliEnvironment, interrupt)
            : option is not null ? (option.HelpName is { } choices && choices.Contains('|') ? choices.Split('|') : [])
            : command.Subcommands.Where(static c => !c.Hidden).Select(static c => c.Name);
        return found.Where(word => word.StartsWith(typed, StringComparison.Ordinal) && ShellSafeName().IsMatch(word));
    }

    private static NameKind? NamesOf(Command command, Symbol? symbol) =>
        command is Verb verb && symbol is not null && verb.CompletionKinds.TryGetValue(symbol, out var kind)
            ? kind
            : null;

    private static Argument? NextArgument(CommandResult command) =>
        command.Command.Arguments.FirstOrDefault(argument =>
            (command.GetResult(argument)?.Tokens.Count ?? 0) < argument.Arity.MaximumNumberOfValues
        );

    private static async Task<List<string>> ReadAsync(
        NameKind kind,
        CliRootCommand tree,
        ParseResult parseResult,
        CliEnvironment cliEnvironment,
        CancellationToken interrupt
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        await using var run = new Invocation(
            tree,
            parseResult,
            cliEnvironment with
            {
                Error = TextWriter.Null,
                IsStdinTerminal = false,
            },
            timeout.Token
        );
        timeout.CancelAfter(run.Timeout ?? DefaultTimeout);
        try
        {
            if (kind == NameKind.Profile)
                return [.. ProfileFile.Read(run).Profiles.Keys];
            var admin = await run.ConnectAdminAsync();
            var names =
                kind == NameKind.Topic
                    ? admin
                        .ListTopicsAsync(run.Token)
                        .Where(static topic => !topic.IsInternal)
                        .Select(static topic => topic.Name)
                    : admin.ListGroupsAsync(run.Token).Select(static group => group.GroupId);
            return await names.ToListAsync(run.Token);
        }
        catch (Exception e)
            when (e is OperationCanceledException or InvalidOperationException || Failures.Translate(e) is not null)
        {
            // Suggest nothing after a failure. One possible cause is a connection option whose value has not been typed
            // yet.
            return [];
        }
    }

    /// <summary>
    /// Matches names that need no shell quoting. Any client can choose a group name, and the shell inserts completions
    /// into the command line.
    /// </summary>
    [GeneratedRegex(@"^[\w.:/+-]+\z")]
    private static partial Regex ShellSafeName();
}
