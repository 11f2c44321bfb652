using System.CommandLine.Parsing;

namespace RaftLog.Cli;

/// <summary>
/// Finds the first usage error in a command line. Surplus arguments are not echoed, because one may be a misplaced
/// password.
/// </summary>
internal static class UsageErrors
{
    internal static CliException Create(Command command, string why) =>
        new(
            ExitCode.UsageError,
            $"Invalid usage of {CliRootCommand.PathOf(command)}.",
            why,
            $"{CliRootCommand.PathOf(command)} --help"
        );

    /// <summary>Returns the first usage error, or null if there is none.</summary>
    internal static CliException? Find(ParseResult parseResult) =>
        FindReason(parseResult) is { } why ? Create(parseResult.CommandResult.Command, why) : null;

    private static string? FindReason(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        List<string> names = [.. command.Subcommands.Where(static c => !c.Hidden).Select(static c => c.Name)];
        // The options that follow an unknown command cannot be judged.
        if (command is not Verb && parseResult.UnmatchedTokens is [not ['-', ..] and var word, ..])
            return $"Unknown command '{word}'.{Hint(command, word, names)}";
        if (UnknownOption(parseResult) is { } option)
            return $"Unknown option {option}.{Hint(command, option, HelpText.OptionsOf(command).Select(static o => o.Name))}";
        if (command is not Verb)
            return $"Specify one of these commands: {string.Join(", ", names)}.";
        if (parseResult.UnmatchedTokens.Count > 0)
            return $"Too many arguments. Usage: {HelpText.UsageOf(command)}";
        return parseResult.Errors.Count == 0
            ? null
            : parseResult.Errors[0] switch
            {
                { SymbolResult: ArgumentResult { Tokens.Count: 0, Parent: CommandResult } missing } =>
                    $"{missing.Argument.Name.ToUpperInvariant()} is missing.",
                { SymbolResult: OptionResult { Tokens.Count: 0, Implicit: false } bare } =>
                    $"{bare.Option.Name} needs a value.",
                // rpk and kcat use -o for the offset.
                {
                    SymbolResult: OptionResult { Option.Name: "--output" }
                        or { Parent: OptionResult { Option.Name: "--output" } }
                } output => output.Message + Hint(command, "--offset", []),
                var other => other.Message,
            };
    }

    /// <summary>
    /// Finds an unknown option. The parser treats it as an argument, which could create a topic with that name. Tokens
    /// after <c>--</c> are intended as arguments.
    /// </summary>
    private static string? UnknownOption(ParseResult parseResult)
    {
        var values = new HashSet<Token>(ReferenceEqualityComparer.Instance);
        for (var command = parseResult.CommandResult; command is not null; command = command.Parent as CommandResult)
            values.UnionWith(command.Children.OfType<OptionResult>().SelectMany(static option => option.Tokens));
        return parseResult
            .Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash)
            .FirstOrDefault(token =>
                token is { Type: TokenType.Argument, Value: ['-', var second, ..] }
                && !char.IsAsciiDigit(second)
                && !values.Contains(token)
            )
            ?.Value.Split('=')[0];
    }

    private static string Hint(Command command, string typed, IEnumerable<string> known) =>
        ForeignSyntax.FindHint(command, typed) is { } hint ? $" {hint}"
        : Spelling.Closest(typed, known) is { } near ? $" Did you mean {near}?"
        : "";
}
