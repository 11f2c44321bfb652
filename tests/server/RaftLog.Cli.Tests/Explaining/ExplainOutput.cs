using System.Text.Json;

namespace RaftLog.Cli.Tests.Explaining;

/// <summary>The parsed output of <c>raftlog explain</c>.</summary>
internal sealed record ExplainOutput(Outcome Outcome)
{
    internal string Answer => Outcome.Item.GetProperty("answer").GetString()!;

    internal JsonElement[] Causes => [.. Outcome.Item.GetProperty("causes").EnumerateArray()];

    internal string[] Codes => [.. Causes.Select(static cause => cause.GetProperty("code").GetString()!)];

    internal JsonElement[] Figures => [.. Outcome.Item.GetProperty("figures").EnumerateArray()];

    /// <summary>False if a running broker did not respond in time, for example on a stalled machine.</summary>
    private bool IsWhole =>
        Outcome.Item.GetProperty("missing").GetArrayLength() == 0 && !Codes.Contains("brokerSilent");

    /// <summary>This property and the following ones describe the first cause.</summary>
    internal string Problem => Causes[0].GetProperty("problem").GetString()!;

    internal string Evidence =>
        string.Join(
            ' ',
            Causes[0].GetProperty("evidence").EnumerateArray().Select(static sentence => sentence.GetString())
        );

    internal string Advice => Causes[0].GetProperty("try").GetString()!;

    internal int Broker => Causes[0].GetProperty("broker").GetInt32();

    /// <summary>The command's arguments after <c>raftlog</c>.</summary>
    internal string Command => Causes[0].GetProperty("command").GetString()!["raftlog ".Length..];

    /// <summary>The arguments of the command at the end of the advice.</summary>
    internal string AdvisedCommand => Advice.Split("raftlog ")[1];

    /// <summary>
    /// Polls until this cause is listed first. A fault takes time to show, and a busy machine adds other causes.
    /// </summary>
    internal static Task<ExplainOutput> ByAsync(
        Shell shell,
        string question,
        string code,
        Func<ExplainOutput, bool>? holds = null
    ) =>
        UntilAsync(shell, question, explained =>
            explained.Codes.FirstOrDefault() == code && holds?.Invoke(explained) != false
        );

    /// <summary>Polls until no cause is reported and the output contains the given text.</summary>
    internal static Task<ExplainOutput> WellAsync(Shell shell, string question, string words) =>
        UntilAsync(shell, question, explained =>
            explained.Causes.Length == 0 && explained.Answer.Contains(words, StringComparison.Ordinal)
        );

    internal static async Task<ExplainOutput> UntilAsync(Shell shell, string question, Func<ExplainOutput, bool> holds)
    {
        var line =
            $"explain {question}{(question.Contains("--for", StringComparison.Ordinal) ? "" : " --for 300ms")} -o json";
        var outcome = await shell.UntilAsync(line, outcome =>
            outcome.ExitCode == ExitCode.Success && new ExplainOutput(outcome) is { IsWhole: true } seen && holds(seen)
        );
        TestContext.Current.TestOutputHelper?.WriteLine(outcome.Out);
        return new ExplainOutput(outcome);
    }
}
