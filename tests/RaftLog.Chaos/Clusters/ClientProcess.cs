using System.Collections.Concurrent;
using System.Diagnostics;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// A third-party client process, with optional input lines and captured output. Disposal kills the process if it is
/// still running.
/// </summary>
internal sealed class ClientProcess : IDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly ConcurrentQueue<string> _errors = new();

    private ClientProcess(ProcessStartInfo start)
    {
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Keep(_lines, line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(_errors, line.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    internal bool HasExited => _process.HasExited;

    internal IReadOnlyCollection<string> Lines => _lines;

    /// <summary>The exit status and the last error output.</summary>
    internal string Outcome =>
        $"exit code {_process.ExitCode}{string.Concat(_errors.TakeLast(3).Select(l => $"; {l}"))}";

    internal bool Succeeded => _process is { HasExited: true, ExitCode: 0 };

    /// <param name="program">The executable.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="environment">Additional environment variables.</param>
    internal static ClientProcess Start(
        string program,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    )
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        return new ClientProcess(start);
    }

    /// <summary>
    /// Writes consecutive numbers starting at 0 to stdin, one per line at the given rate, until
    /// <paramref name="isEnough"/> returns true. Then closes stdin.
    /// </summary>
    /// <returns>The number of lines written; fewer than requested if the process stops reading.</returns>
    internal int Feed(double perSecond, Func<bool> isEnough)
    {
        var number = 0;
        try
        {
            for (var clock = Stopwatch.StartNew(); !isEnough(); number++)
            {
                Polling.Pace(clock, number, perSecond);
                _process.StandardInput.WriteLine(number);
                _process.StandardInput.Flush();
            }

            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The process exited; its exit code gives the reason.
        }

        return number;
    }

    /// <summary>Waits until the process has exited and all its output has been read.</summary>
    internal bool WaitForEnd(TimeSpan atMost)
    {
        if (!_process.WaitForExit(atMost))
            return false;
        _process.WaitForExit(); // also drains the output
        return true;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static void Keep(ConcurrentQueue<string> where, string? line)
    {
        if (line is not null)
            where.Enqueue(line);
    }
}
