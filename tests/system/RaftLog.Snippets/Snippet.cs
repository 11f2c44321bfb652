using System.Text.RegularExpressions;

namespace RaftLog.Snippets;

/// <summary>A C# block of a Markdown page.</summary>
/// <param name="Page">The page's path, relative to the repository root.</param>
/// <param name="Line">The line of the page on which the code begins.</param>
/// <param name="Section">The title of the second-level heading above the block; empty if there is none.</param>
/// <param name="Code">The block's text.</param>
public sealed partial record Snippet(string Page, int Line, string Section, string Code)
{
    /// <summary>The number of snippets before this one on its page.</summary>
    internal int Ordinal { get; private init; }

    /// <summary>The lines of the text block that follows under the same heading.</summary>
    internal string[] Output { get; private init; } = [];

    /// <summary>The JSON block that follows under the same heading, which is the snippet's appsettings.json.</summary>
    internal string? Settings { get; private init; }

    /// <summary>A whole program begins with its using directives. Any other snippet is a fragment.</summary>
    internal bool IsProgram => UsingDirective().IsMatch(Code);

    internal bool AddsHandler => HandlerRegistration().IsMatch(Code);

    public override string ToString() => $"{Page}:{Line}";

    /// <summary>Returns the snippets of all pages that users read.</summary>
    internal static List<Snippet> FindAll()
    {
        var root = TestKit.Repository.Root;
        string[] folders = ["docs", "clients"];
        return
        [
            .. folders
                .SelectMany(folder =>
                    Directory.GetFiles(Path.Combine(root, folder), "*.md", SearchOption.AllDirectories)
                )
                .Concat(Directory.GetFiles(root, "*.md"))
                .Order(StringComparer.Ordinal)
                .SelectMany(file => Parse(Path.GetRelativePath(root, file).Replace('\\', '/'), File.ReadAllText(file))),
        ];
    }

    private static List<Snippet> Parse(string page, string text)
    {
        var (snippets, section, isOpen) = (new List<Snippet>(), "", false);
        foreach (Match part in BlockOrHeading().Matches(text))
        {
            var body = part.Groups["body"];
            switch (part.Groups["language"].Value.ToUpperInvariant())
            {
                case "CSHARP" or "CS" or "C#":
                    snippets.Add(
                        new(page, text.AsSpan(0, body.Index).Count('\n') + 1, section, body.Value)
                        {
                            Ordinal = snippets.Count,
                        }
                    );
                    isOpen = true;
                    break;
                case "TEXT" when isOpen && snippets[^1].Output is []:
                    snippets[^1] = snippets[^1] with { Output = body.Value.TrimEnd().Split('\n') };
                    break;
                case "JSON" when isOpen && snippets[^1].Settings is null:
                    snippets[^1] = snippets[^1] with { Settings = body.Value };
                    break;
                case "" when !body.Success:
                    section = part.Value.StartsWith("## ", StringComparison.Ordinal) ? part.Value[3..] : section;
                    isOpen = false;
                    break;
            }
        }

        return snippets;
    }

    [GeneratedRegex(@"^ *``` *(?<language>\S*).*\n(?<body>(?s:.*?))^ *```$|^#+ .*", RegexOptions.Multiline)]
    private static partial Regex BlockOrHeading();

    [GeneratedRegex(@"\A\s*using [A-Z][\w.]*;")]
    private static partial Regex UsingDirective();

    [GeneratedRegex(@"\.Add\w*Handler<")]
    private static partial Regex HandlerRegistration();
}
