namespace RaftLog.Cli;

/// <summary>A command that does something. It prints through its <see cref="Invocation"/>, and fails by throwing.</summary>
/// <param name="name">Its word.</param>
/// <param name="description">A sentence for lists of commands. Further lines are only in its own help.</param>
/// <param name="examples">Command lines for its help, at least one. The tests run them.</param>
internal abstract class Verb(string name, string description, params string[] examples) : Command(name, description)
{
    private readonly Dictionary<Symbol, NameKind> _names = [];

    internal IReadOnlyList<string> Examples => examples;

    /// <summary>The arguments and options whose values a shell can complete.</summary>
    internal IReadOnlyDictionary<Symbol, NameKind> Names => _names;

    /// <exception cref="CliException">It failed. What was printed before stays valid.</exception>
    /// <exception cref="RaftLogException">Likewise.</exception>
    internal abstract Task RunAsync(Invocation run);

    protected void Add(Argument argument, NameKind names)
    {
        Add(argument);
        _names[argument] = names;
    }

    protected void Add(Option option, NameKind names)
    {
        Add(option);
        _names[option] = names;
    }
}
