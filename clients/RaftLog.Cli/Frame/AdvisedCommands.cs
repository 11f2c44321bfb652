using System.Text.RegularExpressions;
using RaftLog.Server;

namespace RaftLog.Cli;

/// <summary>
/// The commands that advice ends with. A line that is pasted must go to the cluster that it is about, and not to that of the current profile: so each gets
/// the flags of the connection that this command line has. None of those takes a secret.
/// </summary>
/// <remarks>They are found in the text because brokers write advice, too, and do not know how their caller reaches them.</remarks>
internal static partial class AdvisedCommands
{
    /// <summary>A command is the end of its text, so the same word further on is in somebody's name.</summary>
    internal static string LeadTo(IEnumerable<string> flags, string text) =>
        Program().Match(text) is { Success: true } program && program.Index + program.Length is var verb && !NeedsNoCluster().IsMatch(text.AsSpan(verb))
            ? text.Insert(verb, string.Concat(flags.Select(static word => UserText.ShellWord(word, "VALUE") + " ")))
            : text;

    /// <summary>The same for what a failure says to try.</summary>
    internal static CliException LeadTo(IEnumerable<string> flags, CliException failure) =>
        new(failure.ExitCode, failure.Message, failure.Why, LeadTo(flags, failure.Advice)) { Code = failure.Code };

    internal static IEnumerable<string> FlagsOf(Invocation run)
    {
        var options = run.Tree.Connection;
        IEnumerable<string> profile = run.Get(options.Profile) is { } name ? [options.Profile.Name, name] : [];
        return profile.Concat(options.All.SelectMany(IEnumerable<string> (setting) => (setting.Option, setting.FlagIn(run)) switch
        {
            (_, null) => [],
            (Option<bool> claim, var value) => [value == "true" ? claim.Name : $"{claim.Name}={value}"],
            (var option, var value) => [option.Aliases.FirstOrDefault() ?? option.Name, value],
        }));
    }

    [GeneratedRegex(@"(?<!\S)raftlog (?=[a-z])")]
    private static partial Regex Program();

    [GeneratedRegex(@"\A(?:(?:dev|broker|profile)\b|[a-z -]+ --help\z)")]
    private static partial Regex NeedsNoCluster();
}
