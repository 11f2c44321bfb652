namespace RaftLog.Chaos;

/// <summary>Locates external programs that may not be installed.</summary>
internal static class Programs
{
    /// <summary>The path of this executable, which can also host brokers and clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>Returns a program's path; null if it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);
}
