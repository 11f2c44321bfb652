namespace RaftLog.Cli;

/// <summary>
/// An executable command. It prints through its <see cref="Invocation"/> and reports failure by throwing.
/// </summary>
/// <param name="name">The command name.</param>
/// <param name="description">The help text. Command lists show only its first line.</param>
/// <param name="examples">One or more example command lines for the help. The tests run them.</param>
internal abstract class Verb(string name, string description, params string[] examples) : Command(name, description)
{
    private readonly Dictionary<Symbol, NameKind> _completionKinds = [];

    internal IReadOnlyList<string> Examples => examples;

    /// <summary>The arguments and options whose values a shell can complete.</summary>
    internal IReadOnlyDictionary<Symbol, NameKind> CompletionKinds => _completionKinds;

    /// <exception cref="CliException">The command failed. Output already printed remains valid.</exception>
    /// <exception cref="RaftLogException">A client call failed. Output already printed remains valid.</exception>
    internal abstract Task RunAsync(Invocation run);

    protected void Add(Argument argument, NameKind kind)
    {
        Add(argument);
        _completionKinds[argument] = kind;
    }

    protected void Add(Option option, NameKind kind)
    {
        Add(option);
        _completionKinds[option] = kind;
    }
}
