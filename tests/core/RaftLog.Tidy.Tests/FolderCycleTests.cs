namespace RaftLog.Tidy.Tests;

/// <summary>
/// The subfolders of every directory, including a project's root, can be read in an order: no two of them depend on
/// each other, either directly or through files of that directory. A subfolder includes everything below it. The
/// directory's own files count one by one, because some are shared by the subfolders and others combine the subfolders.
/// Such a file and a single subfolder may use each other, since a subfolder may be a part of its parent's
/// implementation.
/// </summary>
public class FolderCycleTests
{
    [Fact]
    public void Sibling_folders_form_no_cycle()
    {
        var cycles = Cycles(SourceFile.ProductUses);

        if (cycles.Count > 0)
            Assert.Fail(string.Join("\n\n", cycles));
    }

    /// <summary>Each chain lists files, of which each uses the next.</summary>
    [Theory]
    [InlineData("A/One B/Two A/Three", true)]
    [InlineData("A/One B/Two C/Three A/One", true)]
    [InlineData("A/X/One A/Y/Two A/X/Three", true)]
    [InlineData("A/X/One B/Two A/Y/Three", true)]
    [InlineData("A/One Root B/Two A/One", true)]
    [InlineData("Root A/One Root B/Two Root", true)]
    [InlineData("Root A/One Root", false)]
    [InlineData("Facade A/One Shared, Facade B/Two Shared", false)]
    public void A_cycle_needs_two_sibling_folders(string chains, bool isCycle)
    {
        var files =
            from chain in chains.Split(", ").Select(static chain => chain.Split(' '))
            from link in chain.Zip([.. chain[1..], "object"])
            group $"{Path.GetFileName(link.Second)} _field;" by link.First into members
            select Sample(members.Key, string.Concat(members));

        Assert.Equal(isCycle, Cycles(SourceFile.Uses([.. files])).Count > 0);
    }

    [Theory]
    [InlineData("First _field;", true)]
    [InlineData("List<First> _field;", true)]
    [InlineData("object _field = new First();", true)]
    [InlineData("object _field = (First)null;", true)]
    [InlineData("string _field = $\"{First.Constant}\";", true)]
    [InlineData("// First field", false)]
    [InlineData("string _field = \"First field\";", false)]
    [InlineData("string First { get; } int Length => First.Length;", false)]
    public void Only_a_type_reference_is_a_dependency(string member, bool isDependency) =>
        Assert.Equal(isDependency, SourceFile.Uses(Sample("First", ""), Sample("Second", member)).Count > 0);

    private static SourceFile Sample(string path, string members) =>
        new($"src/RaftLog.Sample/{path}.cs", $"namespace Sample;\nclass {Path.GetFileName(path)}\n{{\n{members}\n}}\n");

    /// <summary>Describes the shortest cycle through each pair of sibling folders that depend on each other.</summary>
    private static List<string> Cycles(IEnumerable<TypeUse> uses)
    {
        var outgoing = uses.Where(static use => use.From != use.To && use.From.Project == use.To.Project)
            .Select(Dependency.Of)
            .DistinctBy(static dependency => (dependency.From, dependency.To))
            .ToLookup(static dependency => dependency.From);
        var routes = outgoing
            .Where(static entry => entry.Key.EndsWith('/'))
            .ToDictionary(static folder => folder.Key, folder => ShortestRoutes(folder.Key, outgoing));
        return
        [
            .. from first in routes.Keys
            from second in routes.Keys
            where string.CompareOrdinal(first, second) < 0
            where routes[first].ContainsKey(second) && routes[second].ContainsKey(first)
            select $"{first} and {second} depend on each other:{routes[first][second]}{routes[second][first]}",
        ];
    }

    private static Dictionary<string, string> ShortestRoutes(string start, ILookup<string, Dependency> outgoing)
    {
        var routes = new Dictionary<string, string> { [start] = "" };
        var queue = new Queue<string>([start]);
        while (queue.TryDequeue(out var entry))
        {
            foreach (var dependency in outgoing[entry])
            {
                if (routes.TryAdd(dependency.To, $"{routes[entry]}\n  {dependency.Example}"))
                    queue.Enqueue(dependency.To);
            }
        }

        return routes;
    }

    /// <summary>A dependency between two entries of one directory. The path of a subfolder ends with a slash.</summary>
    private sealed record Dependency(string From, string To, TypeUse Example)
    {
        internal static Dependency Of(TypeUse use)
        {
            var common = use.From.Path.AsSpan().CommonPrefixLength(use.To.Path);
            return new(Entry(use.From.Path), Entry(use.To.Path), use);

            string Entry(string path) => path.IndexOf('/', common) is > 0 and var slash ? path[..(slash + 1)] : path;
        }
    }
}
