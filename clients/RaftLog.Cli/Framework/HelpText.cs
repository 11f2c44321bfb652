using System.Text;

namespace RaftLog.Cli;

/// <summary>
/// Formats the output of <c>--help</c>. Global options are listed only at the root, so that a command's own options
/// stand out.
/// </summary>
internal static class HelpText
{
    private const int Width = 100;

    /// <summary>The maximum width of the name column. A longer name is printed on a separate line.</summary>
    private const int NameWidthMax = 32;

    private const string ExitCodes = """
        Exit codes:
          0 success, 1 failure, 2 usage error, 3 cannot connect, 4 not authorized, 5 not found, 6 conflict,
          124 --timeout expired, 130 interrupted

        """;

    /// <summary>Returns a command's own options, followed by the inherited options.</summary>
    internal static IEnumerable<Option> OptionsOf(Command command) =>
        command
            .Options.Concat(command.Parents.OfType<Command>().SelectMany(OptionsOf))
            .Where(static option => !option.Hidden);

    internal static string Of(Command command)
    {
        var text = new StringBuilder();
        foreach (var paragraph in (command.Description ?? "").Split('\n'))
            text.AppendJoin('\n', Wrap(paragraph, Width)).Append('\n');
        text.Append("\nUsage:\n  ").Append(UsageOf(command)).Append('\n');
        Section(
            text,
            "Commands",
            command.Subcommands.Where(static c => !c.Hidden).Select(static c => (c.Name, c.Description?.Split('\n')[0]))
        );
        Section(text, "Arguments", command.Arguments.Select(static a => (a.Name.ToUpperInvariant(), a.Description)));
        Section(
            text,
            "Options",
            command.Options.Where(static o => !o.Hidden).Select(static o => (NameOf(o), o.Description))
        );
        if (command is Verb verb)
            text.Append("\nExamples:\n").AppendJoin("", verb.Examples.Select(static example => $"  {example}\n"));
        return text.Append('\n')
            .Append(command is CliRootCommand ? ExitCodes : "Global options and exit codes: raftlog --help\n")
            .ToString();
    }

    /// <summary>Returns a command's synopsis, such as <c>raftlog user add NAME [options]</c>.</summary>
    internal static string UsageOf(Command command)
    {
        var arguments = command is Verb ? command.Arguments.Select(NameOf) : ["COMMAND"];
        return string.Join(' ', arguments.Prepend(CliRootCommand.PathOf(command)).Append("[options]"));
    }

    private static string NameOf(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    private static string NameOf(Option option)
    {
        var letter = option.Aliases.FirstOrDefault(static alias => alias.Length == 2) is { } alias
            ? $"{alias}, "
            : "    ";
        return option.Arity.MinimumNumberOfValues == 0 && option.HelpName is null
            ? letter + option.Name
            : $"{letter}{option.Name} {option.HelpName ?? "VALUE"}";
    }

    private static void Section(
        StringBuilder text,
        string title,
        IEnumerable<(string Name, string? Description)> entries
    )
    {
        var rows = entries.ToList();
        if (rows.Count == 0)
            return;
        var indent =
            4
            + rows.Select(static row => row.Name.Length)
                .Where(static length => length <= NameWidthMax)
                .DefaultIfEmpty()
                .Max();
        var nextLine = "\n" + new string(' ', indent);
        text.Append('\n').Append(title).Append(":\n");
        foreach (var (name, description) in rows)
        {
            text.Append(name.Length > NameWidthMax ? $"  {name}{nextLine}" : $"  {name}".PadRight(indent));
            text.AppendJoin(nextLine, Wrap(description ?? "", Width - indent)).Append('\n');
        }
    }

    private static IEnumerable<string> Wrap(string text, int width)
    {
        while (text.Length > width && text.LastIndexOf(' ', width) is > 0 and var gap)
        {
            yield return text[..gap];
            text = text[(gap + 1)..];
        }

        yield return text;
    }
}
