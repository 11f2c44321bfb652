namespace RaftLog.Tidy.Tests;

/// <summary>
/// A type past 825 lines usually hides a second one. The parts of a partial type (<c>Name.cs</c>, <c>Name.Part.cs</c>)
/// count together: they share their state. Types that are larger for a reason are listed
/// with their size; the list may only shrink.
/// </summary>
public class SizeTests
{
    private const int LinesMax = 825;

    /// <summary>
    /// A listed size may exceed the real size by this much, so that small deletions need no update here.
    /// </summary>
    private const int Slack = 50;

    private static readonly Dictionary<string, int> LargeTypes = new()
    {
        ["src/RaftLog.Replication/ReplicationHost"] = 960,
        ["src/RaftLog.Storage/Log/PartitionLog"] = 990,
    };

    private static readonly Dictionary<string, int> Sizes = Repository
        .Files(".cs")
        .GroupBy(TypeOf)
        .ToDictionary(parts => parts.Key, parts => parts.Sum(part => Repository.Lines(part).Length));

    [Fact]
    public void Types_stay_within_the_line_limit()
    {
        var wrong = Sizes
            .Where(type => type.Value > LargeTypes.GetValueOrDefault(type.Key, LinesMax))
            .Select(type => $"{type.Key}: {type.Value} lines");

        Assert.Empty(wrong);
    }

    [Fact]
    public void The_list_of_large_types_only_shrinks()
    {
        var stale = LargeTypes
            .Where(listed =>
                Sizes.GetValueOrDefault(listed.Key) is var lines && (lines <= LinesMax || lines <= listed.Value - Slack)
            )
            .Select(listed =>
                $"{listed.Key}: the list says {listed.Value} lines, and it has {Sizes.GetValueOrDefault(listed.Key)}"
            );

        Assert.Empty(stale);
    }

    /// <summary>
    /// The file's path up to the first dot of its name, so that <c>Name.Part.cs</c> belongs to <c>Name.cs</c>.
    /// </summary>
    private static string TypeOf(string path)
    {
        var name = path.LastIndexOf('/') + 1;
        return path[..path.IndexOf('.', name)];
    }
}
