using System.Diagnostics;

namespace RaftLog.Exchange;

/// <summary>Runs external programs.</summary>
internal static class Tool
{
    /// <summary>The timeout for one program.</summary>
    internal static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(1);

    /// <summary>The path of this executable, which can also host clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>
    /// Returns the reason that kafkajs is unavailable to the scripts in a directory; null if it is available.
    /// </summary>
    internal static string? LacksKafkaJs(string scripts) =>
        Directory.Exists(Path.Combine(scripts, "kafkajs", "node_modules", "kafkajs"))
            ? null
            : "not installed (npm install in tests/interop/kafkajs)";

    /// <summary>Returns false if the program fails or is not installed.</summary>
    internal static async Task<bool> SucceedsAsync(string program, params string[] arguments)
    {
        try
        {
            await RunAsync(program, arguments);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }

    /// <summary>Returns a program's path; null if it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);

    /// <summary>Runs a program to completion.</summary>
    /// <returns>The program's stdout.</returns>
    /// <exception cref="InvalidOperationException">The program failed; the message contains its stderr.</exception>
    internal static async Task<byte[]> RunAsync(string program, IEnumerable<string> arguments, string input = "")
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!; // null only with UseShellExecute
        using var tooLong = new CancellationTokenSource(TimeMax);
        using var killing = tooLong.Token.Register(process.Kill);
        var complaints = process.StandardError.ReadToEndAsync(CancellationToken.None);
        using var output = new MemoryStream();
        var copying = process.StandardOutput.BaseStream.CopyToAsync(output, CancellationToken.None);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await copying;
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode == 0
            ? output.ToArray()
            : throw new InvalidOperationException($"{program} ended with {process.ExitCode}: {await complaints}");
    }
}
