using System.Diagnostics;

namespace RaftLog.BugBank;

/// <summary>
/// Runs the chaos suites named in the bug bank against a broker with the bugs planted (BugBank.props). Each suite must
/// pass without its bug, and fail with it.
/// </summary>
internal sealed class NamedSuites(string root)
{
    /// <summary>Checks the named bugs, or by default all bugs that name a suite. Returns the exit code.</summary>
    internal async Task<int> RunAsync(string[] names)
    {
        var bugs = Bank
            .Bugs.Where(bug => bug.ChaosSuite is not null && (names.Length == 0 || names.Contains(bug.Name)))
            .ToList();
        if (names.Except(bugs.Select(static bug => bug.Name)).FirstOrDefault() is { } unknown)
        {
            await Console.Error.WriteLineAsync($"{unknown}: the bank has no such bug, or names no chaos suite for it");
            return 2;
        }

        if (!Build("tests/system/RaftLog.Chaos") || !Build("broker", "-p:BugBank=true"))
            return 2;
        var (found, skipped) = (0, 0);
        foreach (var suite in bugs.GroupBy(static bug => bug.ChaosSuite!))
        {
            var baseline = await RunSuiteAsync(suite.Key, bug: null);
            if (baseline.FirstOrDefault(static line => HasMark(line, "skip")) is { } skip)
            {
                Console.WriteLine(skip);
                skipped += suite.Count();
            }
            else if (FirstFailure(baseline) is not null || !baseline.Any(static line => HasMark(line, "ok")))
            {
                Console.WriteLine($"FAIL {suite.Key} does not pass without a bug:\n{string.Join('\n', baseline)}");
            }
            else
            {
                foreach (var bug in suite)
                    found += await IsFoundAsync(bug) ? 1 : 0;
            }
        }

        Console.WriteLine($"{found} passed, {bugs.Count - found - skipped} failed, {skipped} skipped");
        return found + skipped == bugs.Count ? 0 : 1;
    }

    private static bool HasMark(string line, string mark) => line.StartsWith($"{mark} ", StringComparison.Ordinal);

    private static string? FirstFailure(string[] output) =>
        output.FirstOrDefault(static line => HasMark(line, "FAIL"))?["FAIL ".Length..];

    private async Task<bool> IsFoundAsync(PlantedBug bug)
    {
        var failure = FirstFailure(await RunSuiteAsync(bug.ChaosSuite!, bug.Name));
        Console.WriteLine(
            failure is null
                ? $"FAIL {bug.Name}: {bug.ChaosSuite} passes with the bug"
                : $"ok   {bug.Name}: {bug.ChaosSuite} fails the check '{failure}'"
        );
        return failure is not null;
    }

    private bool Build(string project, params string[] options)
    {
        using var build = Process.Start(
            "dotnet",
            ["build", Path.Combine(root, project), "-c", "Release", "-v", "q", "-nologo", .. options]
        );
        build.WaitForExit();
        return build.ExitCode == 0;
    }

    /// <summary>Returns the suite's output. The files that a failed suite keeps are deleted.</summary>
    private async Task<string[]> RunSuiteAsync(string suite, string? bug)
    {
        var temporary = Directory.CreateTempSubdirectory("raftlog-bugbank-");
        var start = new ProcessStartInfo(
            Path.Combine(root, "tests/system/RaftLog.Chaos/bin/Release/net11.0/RaftLog.Chaos"),
            [.. suite.Split(' '), "--broker", Path.Combine(root, "broker/bin/bugbank/Release/raftlog-broker")]
        )
        {
            RedirectStandardOutput = true,
            Environment = { ["RAFTLOG_BUG"] = bug, ["TMPDIR"] = temporary.FullName },
        };
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        temporary.Delete(recursive: true);
        return output.Split('\n');
    }
}
