namespace RaftLog.Cli;

/// <summary>
/// The program's dependencies on its process. Tests supply their own streams, environment variables and working
/// directory.
/// </summary>
internal sealed record CliEnvironment
{
    public required Stream In { get; init; }

    /// <summary>Receives results only.</summary>
    public required Stream Out { get; init; }

    /// <summary>Receives errors, prompts and notes. Any thread may write.</summary>
    public required TextWriter Error { get; init; }

    public required IReadOnlyDictionary<string, string> Variables { get; init; }

    /// <summary>The base directory for relative paths; null if it was deleted or is inaccessible.</summary>
    public required string? WorkingDirectory { get; init; }

    /// <summary>Reads a line from the terminal without echo. Blocks.</summary>
    public required Func<string> ReadHidden { get; init; }

    /// <summary>Runs raftlog-broker with the given arguments and returns its exit code.</summary>
    public required Func<string[], CancellationToken, Task<int>> RunBroker { get; init; }

    /// <summary>The admin port to try when no admin URL is configured.</summary>
    public int DefaultAdminPort { get; init; } = 9644;

    public bool IsStdinTerminal { get; init; }

    public bool IsStdoutTerminal { get; init; }

    public bool IsStderrTerminal { get; init; }

    /// <summary>Returns an environment variable, or null if it is unset or empty.</summary>
    public string? Variable(string name) => Variables.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    /// <exception cref="CliException">The path is relative, and there is no working directory.</exception>
    public string FullPath(string path) =>
        WorkingDirectory is { } folder ? Path.GetFullPath(path, folder)
        : Path.IsPathFullyQualified(path) ? Path.GetFullPath(path)
        : throw new CliException(
            ExitCode.UsageError,
            "Cannot resolve a relative path.",
            "The working directory was deleted, or is inaccessible.",
            "Change to another directory, or use an absolute path."
        );
}
