namespace RaftLog.Cli;

/// <summary>All that the program takes from its process. Tests give it streams, variables and a folder of their own.</summary>
internal sealed record Surroundings
{
    public required Stream In { get; init; }

    /// <summary>Carries results, and nothing else.</summary>
    public required Stream Out { get; init; }

    /// <summary>Carries errors, questions and notes. Any thread may write.</summary>
    public required TextWriter Error { get; init; }

    public required IReadOnlyDictionary<string, string> Variables { get; init; }

    /// <summary>Where relative paths begin.</summary>
    public required string Folder { get; init; }

    /// <summary>Reads a line that somebody types, without showing it. Blocks.</summary>
    public required Func<string> ReadHidden { get; init; }

    /// <summary>Is raftlog-broker with these arguments, and returns its exit code.</summary>
    public required Func<string[], CancellationToken, Task<int>> RunBroker { get; init; }

    /// <summary>Where a broker's admin endpoint is looked for when none is named.</summary>
    public int UsualAdminPort { get; init; } = 9644;

    public bool IsInTerminal { get; init; }

    public bool IsOutTerminal { get; init; }

    public bool IsErrorTerminal { get; init; }

    /// <summary>An environment variable; null when it is empty, too.</summary>
    public string? Variable(string name) => Variables.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    public string FullPath(string path) => Path.GetFullPath(path, Folder);
}
