namespace RaftLog.Simulator;

/// <summary>
/// Enables one planted bug at a time, and runs ordinary seeds until an invariant fails. The normal build has no planted
/// bugs, so it launches the bug bank build.
/// </summary>
internal static class BugBankRun
{
#if RAFTLOG_BUGBANK
    internal static int Run(string[] args) => BugBank.Search.Run(Arguments.Parse(args));
#else
    internal static int Run(string[] args)
    {
        var configuration = Path.GetFileName(
            Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory))
        )!;
        var program = OperatingSystem.IsWindows() ? "RaftLog.Simulator.exe" : "RaftLog.Simulator";
        var path = Path.GetFullPath(
            Path.Combine(AppContext.BaseDirectory, "..", "..", "bugbank", configuration, program)
        );
        using var process = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo(path, ["bugbank", .. args])
        );
        process!.WaitForExit();
        return process.ExitCode;
    }
#endif
}
