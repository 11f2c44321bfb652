using System.Diagnostics;
using System.Text;

namespace RaftLog.Cli;

/// <summary>
/// Writes notes, progress, prompts and errors to stderr, with control characters escaped. Thread-safe.
/// </summary>
internal sealed class Terminal(CliEnvironment cliEnvironment)
{
    private const string ClearLine = "\r\e[K";
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long _lastProgress = Stopwatch.GetTimestamp();
    private bool _isProgressShown;

    internal bool IsQuiet { get; init; }

    internal bool IsVerbose { get; init; }

    /// <summary>True if colors are allowed in terminal output.</summary>
    internal bool HasColor { get; init; }

    private bool IsStyled => HasColor && cliEnvironment.IsStderrTerminal;

    /// <summary>Prints lines, even with <c>--quiet</c>. Warnings, such as of an incomplete result, use this.</summary>
    internal void WriteLines(params IEnumerable<string> lines) =>
        Write(string.Concat(lines.Select(static line => SafeText.Escape(line) + "\n")));

    internal void WriteInfo(params IEnumerable<string> lines)
    {
        if (!IsQuiet)
            WriteLines(lines);
    }

    internal void WriteVerbose(params IEnumerable<string> lines)
    {
        if (IsVerbose)
            WriteLines(lines);
    }

    /// <summary>
    /// Reports progress. Output is rate-limited, so this may be called often. A terminal shows one updating line; a log
    /// gets a new line every ten seconds.
    /// </summary>
    internal void Progress(Func<string> line)
    {
        if (
            IsQuiet
            || Stopwatch.GetElapsedTime(Volatile.Read(ref _lastProgress)) < (IsStyled ? RedrawInterval : LogInterval)
        )
            return;
        lock (_gate)
        {
            _lastProgress = Stopwatch.GetTimestamp();
            Write(SafeText.Escape(line()) + (IsStyled ? "" : "\n"));
            _isProgressShown = IsStyled;
        }
    }

    internal void EndProgress() => Write("");

    internal void WriteError(CliException failure)
    {
        var label = IsStyled ? "\e[1;31merror:\e[0m" : "error:";
        Write($"{label} {Safe(failure.Message)}\n  why: {Safe(failure.Reason)}\n  try: {Safe(failure.Advice)}\n");

        static string Safe(string text) => SafeText.Escape(Redaction.Apply(text));
    }

    internal async Task<bool> ConfirmAsync(string question, CancellationToken ct)
    {
        Write($"{SafeText.Escape(question)} [y/N] ");
        return (await Task.Run(ReadLine, ct).WaitAsync(ct)).Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary>Prompts for a secret without echo. If stdin is not a terminal, reads its next line instead.</summary>
    internal async Task<string> PromptSecretAsync(string prompt, CancellationToken ct)
    {
        if (!cliEnvironment.IsStdinTerminal)
            return await Task.Run(ReadLine, ct).WaitAsync(ct);
        Write($"{SafeText.Escape(prompt)}: ");
        var secret = await Task.Run(cliEnvironment.ReadHidden, ct).WaitAsync(ct);
        Write("\n");
        return secret;
    }

    /// <summary>Reads byte by byte, so that input after the line remains available to later readers.</summary>
    private string ReadLine()
    {
        var line = new List<byte>();
        while (cliEnvironment.In.ReadByte() is >= 0 and not '\n' and var next)
            line.Add((byte)next);
        return Encoding.UTF8.GetString([.. line]).TrimStart('\uFEFF').TrimEnd('\r');
    }

    private void Write(string text)
    {
        lock (_gate)
        {
            try
            {
                cliEnvironment.Error.Write(_isProgressShown ? ClearLine + text : text);
            }
            catch (Exception e) when (StreamErrors.IsWriteFailure(e))
            {
                // A full log disk must neither stop a change nor replace the exit code.
            }

            _isProgressShown = false;
        }
    }
}
