namespace RaftLog.Tidy.Tests;

/// <summary>
/// Rejects dependency cycles between a project's top-level folders. Files in the project's root are not counted.
/// </summary>
public class FolderCycleTests
{
    [Fact]
    public void Top_level_folders_form_no_cycle()
    {
        var cyclic = InCycles(SourceFile.ProductUses);

        if (cyclic.Count > 0)
            Assert.Fail($"These references form a cycle between folders:\n{string.Join('\n', cyclic)}");
    }

    [Theory]
    [InlineData("First _field;", 3)]
    [InlineData("List<First> _field;", 3)]
    [InlineData("object _field = new First();", 3)]
    [InlineData("int _field = First.Constant;", 3)]
    [InlineData("// First field", 0)]
    [InlineData("string _field = \"First field\";", 0)]
    [InlineData("string First { get; } int Length => First.Length;", 0)]
    public void A_cycle_is_detected_only_through_a_type_reference(string member, int referencesInCycle)
    {
        var uses = SourceFile.Uses(
            InOwnFolder("Outside", "First _field;"),
            InOwnFolder("First", "Second _field;"),
            InOwnFolder("Second", "Third _field;"),
            InOwnFolder("Third", member)
        );

        Assert.Equal(referencesInCycle, InCycles(uses).Count);
    }

    private static SourceFile InOwnFolder(string type, string member) =>
        new($"src/RaftLog.Sample/{type}/{type}.cs", $"namespace Sample;\nclass {type}\n{{\n    {member}\n}}\n");

    private static string Edge(TypeUse use) => $"{use.From.Project}: {use.From.Folder} -> {use.To.Folder}";

    private static List<TypeUse> InCycles(IEnumerable<TypeUse> uses)
    {
        var crossing = uses.Where(static use =>
                use is { From.Folder: { } source, To.Folder: { } target }
                && source != target
                && use.From.Project == use.To.Project
            )
            .ToList();
        var outgoing = crossing
            .DistinctBy(Edge)
            .ToLookup(static use => (use.From.Project, use.From.Folder), static use => use.To);
        return [.. crossing.Where(use => Reaches(use.To, use.From, []))];

        bool Reaches(SourceFile start, SourceFile goal, HashSet<string?> visited) =>
            start.Folder == goal.Folder
            || (
                visited.Add(start.Folder)
                && outgoing[(start.Project, start.Folder)].Any(next => Reaches(next, goal, visited))
            );
    }
}
