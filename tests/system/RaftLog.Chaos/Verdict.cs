namespace RaftLog.Chaos;

/// <summary>Counts checks, reports failures, and prints the summary line that CI aggregates.</summary>
/// <param name="output">The destination of the report; null for the console.</param>
internal sealed class Verdict(TextWriter? output = null)
{
    /// <summary>
    /// The number of trailing lines kept from a long message such as a broker log, where the cause is at the end.
    /// </summary>
    private const int LastLinesMax = 4;

    private readonly TextWriter _output = output ?? Console.Out;
    private string? _last;
    private int _passed;
    private int _failed;
    private int _skipped;

    internal bool HasFailed => _failed > 0;

    internal void Check(string claim, bool holds, string detail)
    {
        if (holds)
            _passed++;
        else
            _failed++;
        _last = claim;
        _output.WriteLine($"{(holds ? "ok  " : "FAIL")} {claim}: {detail}");
    }

    internal void Skip(string claim, string why)
    {
        _skipped++;
        _last = claim;
        _output.WriteLine($"skip {claim}: {why}");
    }

    /// <summary>Records a check that lacks a tool, as <see cref="MissingTools"/> decides.</summary>
    internal void MissingTool(string claim, string why)
    {
        if (MissingTools.AreFailures)
            Check(claim, holds: false, why);
        else
            Skip(claim, why);
    }

    /// <summary>
    /// Records an exception that aborted the suite as a separate failure, identified by the preceding check.
    /// </summary>
    internal void Abort(Exception reason)
    {
        _output.WriteLine(reason);
        var lines = reason.Message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        Check(
            $"the suite goes on after {(_last is null ? "its start" : $"\"{_last}\"")}",
            false,
            $"{reason.GetType().Name}: {lines.FirstOrDefault()}"
        );
        foreach (var line in lines.Skip(1).TakeLast(LastLinesMax))
            _output.WriteLine($"  {line}");
    }

    internal int Close()
    {
        _output.WriteLine($"{_passed} passed, {_failed} failed, {_skipped} skipped");
        return _failed == 0 ? 0 : 1;
    }
}
