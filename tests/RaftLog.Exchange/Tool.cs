using System.Diagnostics;

namespace RaftLog.Exchange;

/// <summary>Programs of others.</summary>
internal static class Tool
{
    /// <summary>How long one may take.</summary>
    internal static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(1);

    /// <summary>This program, which is also a host of clients.</summary>
    internal static string Self => Environment.ProcessPath ?? throw new InvalidOperationException("No program to run.");

    /// <summary>Why the scripts in that folder cannot use kafkajs; null when they can.</summary>
    internal static string? LacksKafkaJs(string scripts) =>
        Directory.Exists(Path.Combine(scripts, "kafkajs", "node_modules", "kafkajs"))
            ? null
            : "not installed (npm install in tests/interop/kafkajs)";

    /// <summary>False when it fails or is not installed.</summary>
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

    /// <summary>Where a program is; null when it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);

    /// <summary>Runs one to its end.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="InvalidOperationException">It failed; the message has what it complained of.</exception>
    internal static async Task<byte[]> RunAsync(string program, IEnumerable<string> arguments, string input = "")
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!; // not a shell's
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
