namespace RaftLog.BugBank;

/// <summary>A mistake that others made, or we, and how it is planted into the product's code.</summary>
/// <param name="Name">Selects it, and is the field of <c>Bugs</c> that its replacements ask.</param>
/// <param name="Mistake">What is done wrong, in one sentence.</param>
/// <param name="FoundBy">
/// The test that finds it where the simulator's swarm does not, empty when nothing does yet; null for what the swarm
/// finds.
/// </param>
/// <param name="Changes">All are made, or none.</param>
public sealed record PlantedBug(string Name, string Mistake, string? FoundBy, IReadOnlyList<Change> Changes)
{
    /// <summary>The seed that found it last, which says in what kind of run it shows; 0 without one.</summary>
    public ulong Seed { get; init; }
}

/// <summary>A piece of the product's code and what is compiled in its place.</summary>
/// <param name="File">The file of the bank that says so, relative to the repository.</param>
/// <param name="Line">Where it begins there.</param>
/// <param name="Snippet">Occurs once in all of the product's sources. Any white space stands for any other.</param>
/// <param name="Replacement">Its lines, with their numbers in <paramref name="File"/>.</param>
public sealed record Change(string File, int Line, string Snippet, IReadOnlyList<(int Line, string Text)> Replacement);
