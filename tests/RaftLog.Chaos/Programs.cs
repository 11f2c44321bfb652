using System.ComponentModel;
using System.Diagnostics;

namespace RaftLog.Chaos;

/// <summary>Locates and runs external programs that may not be installed.</summary>
internal static class Programs
{
    /// <summary>The path of this executable, which can also host clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>Returns a program's path; null if it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);

    /// <summary>Runs a program to its end. Returns null if it succeeded, and otherwise the reason.</summary>
    internal static string? TryRun(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true }
            )!;
            var errors = process.StandardError.ReadToEnd().Trim();
            process.WaitForExit();
            return process.ExitCode == 0 ? null : $"{program} exited with {process.ExitCode}: {errors}";
        }
        catch (Win32Exception e)
        {
            return $"{program}: {e.Message}";
        }
    }

    /// <summary>Runs a program to its end.</summary>
    /// <exception cref="IOException">The program failed.</exception>
    internal static void Run(string program, params string[] arguments)
    {
        if (TryRun(program, arguments) is { } problem)
            throw new IOException(problem);
    }
}
