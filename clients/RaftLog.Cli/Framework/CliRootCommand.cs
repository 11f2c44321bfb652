using System.CommandLine.Help;

namespace RaftLog.Cli;

/// <summary>
/// The root command and its global options. A subclass adds the subcommands, so that the framework does not depend on
/// them.
/// </summary>
internal abstract class CliRootCommand : Command
{
    protected CliRootCommand(string name, string description)
        : base(name, description)
    {
        foreach (
            var option in Globals
                .All.Concat(Connection.All.Select(static setting => setting.Option))
                .Append(Connection.Profile)
        )
        {
            option.Recursive = true;
            Add(option);
        }

        Add(new HelpOption("--help", "-h") { Description = "Show help and examples for a command." });
    }

    internal GlobalOptions Globals { get; } = new();

    internal ConnectionOptions Connection { get; } = new();

    /// <summary>Returns a command's full name, such as <c>raftlog topic list</c>.</summary>
    internal static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent
            ? $"{PathOf(parent)} {command.Name}"
            : command.Name;

    /// <summary>
    /// Parses with response files disabled: an argument that starts with <c>@</c> is an offset or user text.
    /// </summary>
    internal ParseResult ParseArguments(IReadOnlyList<string> arguments) =>
        Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
}
