namespace RaftLog.Simulator;

/// <summary>
/// Enables one planted bug at a time, and runs ordinary seeds until an invariant fails. The normal build has no planted
/// bugs, so it builds and launches the simulator that has them (BugBank.props).
/// </summary>
internal static class BugBankRun
{
#if RAFTLOG_BUGBANK
    internal static int Run(string[] args) => BugBank.Search.Run(Arguments.Parse(args));
#else
    internal static int Run(string[] args)
    {
        var project = Path.GetFullPath("../../..", AppContext.BaseDirectory);
        string[] build = ["--project", project, "-c", "Release", "--no-restore", "-p:BugBank=true"];
        using var process = System.Diagnostics.Process.Start("dotnet", ["run", .. build, "--", "bugbank", .. args]);
        process.WaitForExit();
        return process.ExitCode;
    }
#endif
}
