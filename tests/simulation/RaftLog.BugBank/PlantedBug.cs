namespace RaftLog.BugBank;

/// <summary>A known bug, from this or another project, and the source changes that plant it.</summary>
/// <param name="Name">The bug's name, and the flag in <c>Bugs</c> that enables it.</param>
/// <param name="Mistake">A one-sentence description.</param>
/// <param name="FoundBy">
/// The test that finds the bug. Null if the simulator finds it, and empty if a chaos suite or nothing does.
/// </param>
/// <param name="Changes">The source changes, applied all or none.</param>
public sealed record PlantedBug(string Name, string Mistake, string? FoundBy, IReadOnlyList<Change> Changes)
{
    /// <summary>The last seed that found the bug, as an example of a run that exposes it; 0 if none.</summary>
    public ulong Seed { get; init; }

    /// <summary>The cluster simulator's model that finds the bug; null for all other bugs.</summary>
    public string? Model { get; init; }

    /// <summary>The name and arguments of the chaos suite that finds the bug; null if the bank names none.</summary>
    public string? ChaosSuite { get; init; }
}

/// <summary>A snippet of product code and its replacement.</summary>
/// <param name="File">The bug bank file that defines the change, relative to the repository.</param>
/// <param name="Line">The change's first line in that file.</param>
/// <param name="Snippet">
/// The code to replace. Must occur exactly once in the product, ignoring differences in white space.
/// </param>
/// <param name="Replacement">The replacement lines, with their line numbers in <paramref name="File"/>.</param>
public sealed record Change(string File, int Line, string Snippet, IReadOnlyList<(int Line, string Text)> Replacement);
