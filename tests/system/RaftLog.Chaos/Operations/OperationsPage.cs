using System.Text;

namespace RaftLog.Chaos.Operations;

/// <summary>Extracts the <c>bash</c> blocks of a Markdown page, by section.</summary>
internal static class OperationsPage
{
    private const string Fence = "```";

    /// <summary>The sections that have commands, in the order of the page; each with all its blocks.</summary>
    internal static List<(string Section, string Commands)> Read(string page)
    {
        var sections = new List<(string Section, StringBuilder Commands)>();
        var title = "";
        string? fence = null;
        foreach (var line in page.Split('\n'))
        {
            if (fence is not null)
            {
                if (line == Fence)
                    fence = null;
                else if (fence == Fence + "bash")
                    sections[^1].Commands.Append(line).Append('\n');
            }
            else if (line.StartsWith(Fence, StringComparison.Ordinal))
            {
                fence = line;
                if (sections.Count == 0 || sections[^1].Section != title)
                    sections.Add((title, new StringBuilder()));
            }
            else if (line.StartsWith('#'))
            {
                title = line.TrimStart('#', ' ');
            }
        }

        return
        [
            .. sections.Where(static s => s.Commands.Length > 0).Select(static s => (s.Section, s.Commands.ToString())),
        ];
    }
}
