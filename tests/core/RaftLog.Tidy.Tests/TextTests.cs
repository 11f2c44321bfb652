using System.Text.RegularExpressions;

namespace RaftLog.Tidy.Tests;

/// <summary>Style and link checks for the repository's text files.</summary>
public partial class TextTests
{
    [Fact]
    public void Text_files_use_LF_and_end_with_a_newline()
    {
        var wrong = Repository
            .Files(".cs", ".md", ".sh", ".yaml", ".csproj", ".props", ".js", ".py", ".txt")
            .Where(p => Repository.Read(p) is { Length: > 0 } text && (text.Contains('\r') || !text.EndsWith('\n')));

        Assert.Empty(wrong);
    }

    /// <summary>CSharpier wraps code, but not comments. Diagrams in code elements are exempt.</summary>
    [Fact]
    public void Comments_fit_in_120_columns()
    {
        var wrong =
            from file in Repository.Files(".cs")
            from line in CodeElement().Replace(Repository.Read(file), "").Split('\n')
            where line.Length > 120 && line.TrimStart().StartsWith("//", StringComparison.Ordinal)
            select $"{file}: {line}";

        Assert.Empty(wrong);
    }

    [Fact]
    public void No_file_contains_a_machine_specific_path()
    {
        var wrong = Repository
            .Files(".cs", ".md", ".sh", ".yaml", ".csproj", ".props", ".js", ".py", "run")
            .Where(p =>
                !p.EndsWith("TextTests.cs", StringComparison.Ordinal) && MachinePath().IsMatch(Repository.Read(p))
            );

        Assert.Empty(wrong);
    }

    [Fact]
    public void Every_todo_has_a_condition_and_no_fixme_or_stub_remains()
    {
        var wrong = Repository
            .Files(".cs")
            .Where(p => !p.EndsWith("TextTests.cs", StringComparison.Ordinal))
            .Where(p => Unfinished().IsMatch(Repository.Read(p)));

        Assert.Empty(wrong);
    }

    [Fact]
    public void Paths_mentioned_in_documentation_exist()
    {
        var missing = new List<string>();
        foreach (var document in Repository.Files(".md"))
        {
            var folder = Path.GetDirectoryName(document)!;
            foreach (Match match in NamedPath().Matches(Repository.Read(document)))
            {
                var named = match.Groups[1].Value.TrimEnd('/', '.');
                var candidates = new[] { named, Path.Combine(folder, named) };
                if (!candidates.Any(c => Path.Exists(Path.Combine(Repository.Root, c))))
                    missing.Add($"{document}: {named}");
            }
        }

        Assert.Empty(missing);
    }

    [Fact]
    public void Links_lead_to_existing_files_and_headings()
    {
        var broken =
            from document in Repository.Files(".md")
            from link in RelativeLink().Matches(Repository.Read(document))
            let file = link.Groups["file"].Success
                ? Path.Combine(Path.GetDirectoryName(document)!, link.Groups["file"].Value)
                : document
            let anchor = link.Groups["anchor"]
            where
                !Path.Exists(Path.Combine(Repository.Root, file))
                || (anchor.Success && !AnchorsOf(file).Contains(anchor.Value))
            select $"{document}: {link.Value}";

        Assert.Empty(broken);
    }

    [Fact]
    public void Tests_do_not_sleep()
    {
        var wrong = Repository
            .Files(".cs")
            .Where(p =>
                p.StartsWith("tests/", StringComparison.Ordinal)
                && !p.EndsWith("TextTests.cs", StringComparison.Ordinal)
            )
            // The process suites need delays to pace load and to poll external programs. Only this file may have them.
            .Where(p => p != "tests/kit/RaftLog.TestKit/Processes/Polling.cs")
            .Where(p => Sleeping().IsMatch(Repository.Read(p)));

        Assert.Empty(wrong);
    }

    private static IEnumerable<string> AnchorsOf(string document) =>
        from line in Repository.Lines(document)
        where line.StartsWith('#')
        let kept = line.TrimStart('#', ' ').Replace(' ', '-').Where(c => char.IsLetterOrDigit(c) || c is '-' or '_')
        select string.Concat(kept.Select(char.ToLowerInvariant));

    [GeneratedRegex("<code>.*?</code>", RegexOptions.Singleline)]
    private static partial Regex CodeElement();

    [GeneratedRegex(@"\]\((?<file>[^)#: ]+)?(#(?<anchor>[^)]+))?\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex(@"(?<![\w.$}])/(work|home|root|Users)/\w")]
    private static partial Regex MachinePath();

    [GeneratedRegex(@"\bFIXME\b|\bTODO(?! \((when|after|until|if) )|NotImplementedException")]
    private static partial Regex Unfinished();

    [GeneratedRegex(@"`((?:src|tests|bench|docs|broker|clients|\.ci)/[\w./-]*)`")]
    private static partial Regex NamedPath();

    [GeneratedRegex(@"Thread\.Sleep\(|Task\.Delay\(")]
    private static partial Regex Sleeping();
}
