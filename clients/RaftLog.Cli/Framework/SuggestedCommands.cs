using System.Text.RegularExpressions;

namespace RaftLog.Cli;

/// <summary>
/// Adds this invocation's connection flags to suggested commands, so that a pasted command targets the same cluster and
/// not the current profile's. None of these flags takes a secret.
/// </summary>
/// <remarks>
/// Commands are found by searching the text, because brokers also suggest commands and do not know the caller's
/// connection settings.
/// </remarks>
internal static partial class SuggestedCommands
{
    /// <summary>
    /// Inserts the flags after the first <c>raftlog</c>. A command runs to the end of the text, so any later occurrence
    /// is part of a name.
    /// </summary>
    internal static string InsertFlags(IEnumerable<string> flags, string text) =>
        Program().Match(text) is { Success: true } program
        && program.Index + program.Length is var verb
        && !NeedsNoCluster().IsMatch(text.AsSpan(verb))
            ? text.Insert(verb, string.Concat(flags.Select(static word => UserText.ShellWord(word, "VALUE") + " ")))
            : text;

    /// <summary>Inserts the flags into a failure's advice.</summary>
    internal static CliException InsertFlags(IEnumerable<string> flags, CliException failure) =>
        new(failure.ExitCode, failure.Message, failure.Reason, InsertFlags(flags, failure.Advice))
        {
            Code = failure.Code,
        };

    internal static IEnumerable<string> FlagsOf(Invocation run)
    {
        var options = run.Root.Connection;
        IEnumerable<string> profile = run.Get(options.Profile) is { } name ? [options.Profile.Name, name] : [];
        return profile.Concat(
            options.All.SelectMany(
                IEnumerable<string> (setting) =>
                    (setting.Option, setting.GetFlagValue(run)) switch
                    {
                        (_, null) => [],
                        (Option<bool> flag, var value) => [value == "true" ? flag.Name : $"{flag.Name}={value}"],
                        (var option, var value) => [option.Aliases.FirstOrDefault() ?? option.Name, value],
                    }
            )
        );
    }

    [GeneratedRegex(@"(?<!\S)raftlog (?=[a-z])")]
    private static partial Regex Program();

    [GeneratedRegex(@"\A(?:(?:dev|broker|profile)\b|[a-z -]+ --help\z)")]
    private static partial Regex NeedsNoCluster();
}
