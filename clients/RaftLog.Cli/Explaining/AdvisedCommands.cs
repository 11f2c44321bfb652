using System.Text.RegularExpressions;
using RaftLog.Server.AdminApi.Shapes;

namespace RaftLog.Cli.Explaining;

/// <summary>
/// The commands in an explanation. Brokers do not know how their caller reaches them, and a line that is pasted must not go to the cluster of the current
/// profile: so each gets the flags of the connection that this command line has. None of those takes a secret.
/// </summary>
internal sealed partial class AdvisedCommands(Invocation run)
{
    private readonly string _flags = string.Concat(WordsOf(run).Select(static word => Quoted(word) + " "));

    /// <summary>True when the line names only the admin endpoint, which other verbs do not go by.</summary>
    internal bool MayGoElsewhere => run.Tree.Connection is var options && run.Has(options.AdminUrl.Option) && !run.Has(options.BootstrapServers.Option) && !run.Has(options.Profile);

    internal Cause LeadHere(Cause cause) => cause with { Advice = LeadHere(cause.Advice), Command = cause.Command is { } command ? LeadHere(command) : null };

    private static IEnumerable<string> WordsOf(Invocation run)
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

    private static string Quoted(string word) => Plain().IsMatch(word) ? word : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>A command is the end of its text, so the same word further on is in somebody's name.</summary>
    private string LeadHere(string text) => Program().Replace(text, program => program.Value + _flags, count: 1);

    [GeneratedRegex(@"\A[A-Za-z0-9._:,/=-]+\z")]
    private static partial Regex Plain();

    [GeneratedRegex(@"(?<!\S)raftlog (?=[a-z])")]
    private static partial Regex Program();
}
