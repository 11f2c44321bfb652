using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace RaftLog.TestKit.Processes;

/// <summary>A command line, which can be started as a <see cref="ChildProcess"/> or run to its end.</summary>
/// <param name="Words">The program and its arguments.</param>
internal sealed record ProcessCommand(params IReadOnlyList<string> Words)
{
    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromMinutes(3);

    internal string? WorkingDirectory { get; init; }

    /// <summary>Changes to this process's environment. A null value removes the variable.</summary>
    internal Dictionary<string, string?> Environment { get; init; } = [];

    /// <summary>
    /// True if the program's errors go to this process's stderr. <see cref="RunAsync"/> copies them at the end.
    /// </summary>
    internal bool InheritsErrors { get; init; }

    /// <summary>Starts the program. Lines of a stream without a handler are kept until they are read.</summary>
    internal ChildProcess Start(Action<string>? onOutput = null, Action<string>? onError = null) =>
        new(this, onOutput, onError);

    /// <summary>Runs the program to its end, whatever its exit code.</summary>
    /// <exception cref="TimeoutException">The program did not end in time, and its process tree was killed.</exception>
    internal async Task<ProcessResult> RunAsync(TimeSpan? timeout = null, string input = "")
    {
        using var process = Process.Start(ToStartInfo(capturesErrors: true))!; // null only with UseShellExecute
        try
        {
            return await CollectAsync(process, input).WaitAsync(timeout ?? TimeoutDefault).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{Words[0]} did not end within {timeout ?? TimeoutDefault}.", e);
        }
    }

    /// <inheritdoc cref="RunAsync"/>
    internal ProcessResult Run(TimeSpan? timeout = null, string input = "") =>
        RunAsync(timeout, input).GetAwaiter().GetResult();

    /// <summary>Runs a program that may not be installed. Returns null if it succeeded, or else the reason.</summary>
    internal string? TryRun()
    {
        try
        {
            return Run().Failure;
        }
        catch (Win32Exception e)
        {
            return $"{Words[0]}: {e.Message}";
        }
    }

    internal ProcessStartInfo ToStartInfo(bool capturesErrors)
    {
        var start = new ProcessStartInfo(Words[0], Words.Skip(1))
        {
            WorkingDirectory = WorkingDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = capturesErrors,
        };
        foreach (var (name, value) in Environment)
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        return start;
    }

    private async Task<ProcessResult> CollectAsync(Process process, string input)
    {
        var reading = process.ReadAllBytesAsync();
        try
        {
            using var stdin = process.StandardInput;
            await stdin.WriteAsync(input).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The program has exited without reading its input; the exit code gives the reason.
        }

        var (output, errorBytes) = await reading.ConfigureAwait(false);
        await process.WaitForExitAsync().ConfigureAwait(false);
        var errors = Encoding.UTF8.GetString(errorBytes);
        if (InheritsErrors)
            await Console.Error.WriteAsync(errors).ConfigureAwait(false);
        return new ProcessResult(Words[0], process.ExitCode, output, errors);
    }
}
