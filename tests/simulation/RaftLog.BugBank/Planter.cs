using System.Text.RegularExpressions;

namespace RaftLog.BugBank;

/// <summary>Locates each bug's snippets in the product sources, and replaces them.</summary>
public sealed partial class Planter
{
    private readonly string _root;
    private readonly Dictionary<string, string> _sources;
    private readonly List<(PlantedBug Bug, IReadOnlyList<Site> Sites)> _planted = [];
    private readonly List<string> _problems = [];

    /// <summary>Locates all bugs.</summary>
    /// <param name="root">The repository.</param>
    /// <param name="sources">The product's files by path.</param>
    /// <param name="bugs">The bugs to plant.</param>
    public Planter(string root, IEnumerable<KeyValuePair<string, string>> sources, IEnumerable<PlantedBug> bugs)
    {
        _root = root;
        _sources = new(sources);
        foreach (var bug in bugs)
            Place(bug);
    }

    /// <summary>One line per problem that kept a bug from being planted, with the cause and the fix.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>The names of the planted bugs.</summary>
    public IEnumerable<string> Names => _planted.Select(planted => planted.Bug.Name);

    /// <summary>Returns the affected source files, with all their bugs planted.</summary>
    /// <remarks>Each line records its origin, so that compiler errors name the file to fix.</remarks>
    public IEnumerable<KeyValuePair<string, string>> Sources() =>
        _planted
            .SelectMany(planted => planted.Sites)
            .GroupBy(site => site.Path)
            .Select(sites => KeyValuePair.Create(sites.Key, Plant(sites.Key, sites)));

    private void Place(PlantedBug bug)
    {
        var sites = new List<Site>();
        foreach (var change in bug.Changes)
        {
            var found = Find(change);
            var place = $"{change.File}({change.Line}): {bug.Name}";
            if (found.Count == 0)
                _problems.Add(
                    $"{place}: its code is nowhere in src or the client. Put the rule into the '-' and ' ' lines, the mistake into the '+' lines."
                );
            else if (found.Count > 1)
                _problems.Add(
                    $"{place}: its code is in src {found.Count} times, {string.Join(" and ", found.Select(Describe))}. Add a line from beside the right one, with a space before it."
                );
            else if (Overlapping(found[0]) is { } other)
                _problems.Add(
                    $"{place}: it changes the same code as {other}, {Describe(found[0])}. Leave in each only what it changes."
                );
            else
                sites.Add(found[0]);
        }

        if (sites.Count == bug.Changes.Count)
            _planted.Add((bug, sites));
    }

    private List<Site> Find(Change change)
    {
        var pattern = new Regex(
            string.Join(@"\s*", Token().Matches(change.Snippet).Select(token => Regex.Escape(token.Value))),
            RegexOptions.CultureInvariant
        );
        return
        [
            .. _sources.SelectMany(source =>
                pattern
                    .Matches(source.Value)
                    .Select(match => new Site(source.Key, match.Index, match.Index + match.Length, change))
            ),
        ];
    }

    private string? Overlapping(Site site) =>
        _planted
            .Find(planted =>
                planted.Sites.Any(other => other.Path == site.Path && other.Start < site.End && site.Start < other.End)
            )
            .Bug?.Name;

    private string Plant(string path, IEnumerable<Site> sites)
    {
        var (source, text, end) = (_sources[path], new System.Text.StringBuilder(), 0);
        foreach (var site in sites.OrderBy(site => site.Start))
        {
            CopyUpTo(site.Start);
            foreach (var (line, replacement) in site.Change.Replacement)
                text.Append($"\n#line {line} \"{_root}/{site.Change.File}\"\n{replacement}");
            text.Append('\n');
            end = site.End;
        }

        CopyUpTo(source.Length);
        return text.ToString();

        void CopyUpTo(int next) =>
            text.Append($"#line {LineAt(path, end)} \"{_root}/{path}\"\n").Append(source, end, next - end);
    }

    private string Describe(Site site) => $"{site.Path}({LineAt(site.Path, site.Start)})";

    private int LineAt(string path, int position) => _sources[path].AsSpan(0, position).Count('\n') + 1;

    [GeneratedRegex(@"\w+|\S")]
    private static partial Regex Token();

    private sealed record Site(string Path, int Start, int End, Change Change);
}
