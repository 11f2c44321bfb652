using System.Diagnostics;

namespace RaftLog.BugBank;

/// <summary>
/// Runs the tests named in the bug bank. Each must fail with its bug enabled, and pass without it. First builds the
/// test projects with the bugs planted (BugBank.props).
/// </summary>
internal sealed class NamedTests(string root)
{
    /// <summary>
    /// The test runner's exit code for a failed test. Any other non-zero code means that the run did not complete.
    /// </summary>
    private const int SomeFailed = 2;

    /// <summary>A planted bug can make a test hang.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Checks the named bugs, or by default all bugs that name a test. Returns the exit code.</summary>
    internal int Run(string[] names)
    {
        var bugs = Bank
            .Bugs.Where(bug => names.Length == 0 ? bug.FoundBy is { Length: > 0 } : names.Contains(bug.Name))
            .ToList();
        if (
            names
                .Except(bugs.Where(static bug => bug.FoundBy is { Length: > 0 }).Select(static bug => bug.Name))
                .ToList() is
            { Count: > 0 } unknown
        )
        {
            Console.Error.WriteLine($"{string.Join(", ", unknown)}: the bank has no such bug, or names no test for it");
            return 2;
        }

        var failed = bugs.GroupBy(bug => ProjectOf(bug.FoundBy!))
            .Sum(project => CountMissed(project.Key, [.. project]));
        Console.WriteLine($"{bugs.Count - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }

    /// <summary>Finds the folder of the project that contains a test: <c>tests/GROUP/PROJECT</c>.</summary>
    private string ProjectOf(string test)
    {
        var tests = Path.Combine(root, "tests");
        var file = Directory
            .EnumerateFiles(tests, "*Tests.cs", SearchOption.AllDirectories)
            .First(file => File.ReadAllText(file).Contains($" {test}(", StringComparison.Ordinal));
        return Path.Combine([tests, .. Path.GetRelativePath(tests, file).Split(Path.DirectorySeparatorChar)[..2]]);
    }

    private static int CountMissed(string project, List<PlantedBug> bugs)
    {
        string[] build = ["build", project, "-c", "Release", "-p:BugBank=true", "-v", "q", "-nologo"];
        if (Execute("dotnet", build, Timeout.InfiniteTimeSpan) != 0)
            return bugs.Count;
        if (Test(project, bug: null, bugs.Select(static bug => bug.FoundBy!).Distinct()) != 0)
        {
            Console.WriteLine(
                $"FAIL {Path.GetFileName(project)}: the tests of its {bugs.Count} bugs don't pass without them"
            );
            return bugs.Count;
        }

        return bugs.Count(bug => !IsFound(project, bug));
    }

    private static bool IsFound(string project, PlantedBug bug)
    {
        var exitCode = Test(project, bug.Name, [bug.FoundBy!]);
        Console.WriteLine(
            exitCode switch
            {
                SomeFailed => $"ok   {bug.Name}: {bug.FoundBy}",
                0 => $"FAIL {bug.Name}: {bug.FoundBy} passes all the same",
                null => $"FAIL {bug.Name}: {bug.FoundBy} does not end",
                _ => $"FAIL {bug.Name}: {bug.FoundBy} did not run, the test program ended with {exitCode}",
            }
        );
        return exitCode == SomeFailed;
    }

    private static int? Test(string project, string? bug, IEnumerable<string> tests)
    {
        var name = Path.GetFileName(project) + (OperatingSystem.IsWindows() ? ".exe" : "");
        var program = Path.Combine(project, "bin", "bugbank", "Release", name);
        return Execute(
            program,
            [.. tests.SelectMany(static test => (string[])["--filter-method", $"*.{test}"])],
            WaitTimeout,
            bug
        );
    }

    /// <summary>
    /// Runs a program and returns its exit code, or null on timeout. Shows its output only if no bug is enabled.
    /// </summary>
    private static int? Execute(string program, string[] arguments, TimeSpan timeout, string? bug = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = bug is not null };
        start.Environment["RAFTLOG_BUG"] = bug;
        using var process = Process.Start(start)!;
        if (bug is not null)
            process.BeginOutputReadLine();
        if (process.WaitForExit(timeout))
            return process.ExitCode;
        process.Kill(entireProcessTree: true);
        return null;
    }
}
