namespace RaftLog.TestKit.Processes;

/// <summary>Locates programs.</summary>
internal static class Programs
{
    /// <summary>The path of this executable, which can also host clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>Returns a program's path; null if it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? $"{program}.exe" : program))
            .FirstOrDefault(File.Exists);
}
