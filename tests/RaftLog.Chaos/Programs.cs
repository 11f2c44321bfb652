namespace RaftLog.Chaos;

/// <summary>Programs that a suite needs and a machine may lack.</summary>
internal static class Programs
{
    /// <summary>This program, which is also a host of brokers and of clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>Where a program is; null when it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);
}
