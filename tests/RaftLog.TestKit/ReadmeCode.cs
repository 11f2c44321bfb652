using System.Text.RegularExpressions;

namespace RaftLog.TestKit;

/// <summary>The C# that a README shows, which a test has to compile and run line by line.</summary>
internal static partial class ReadmeCode
{
    /// <summary>Fails when the README shows code that the test does not have.</summary>
    /// <param name="readme">From the repository's root.</param>
    /// <param name="test">Likewise.</param>
    internal static void AssertRuns(string readme, string test)
    {
        var root = AppContext.BaseDirectory;
        // a build lies below the repository
        while (!File.Exists(Path.Combine(root, "RaftLog.sln")))
            root = Path.GetDirectoryName(root)!;
        var run = WithoutLayout(File.ReadAllText(Path.Combine(root, test)));
        var shown = Code()
            .Matches(File.ReadAllText(Path.Combine(root, readme)))
            .Select(static m => m.Groups[1].Value)
            .ToList();

        Assert.NotEmpty(shown);
        Assert.All(shown, code => Assert.Contains(WithoutLayout(code), run, StringComparison.Ordinal));
    }

    private static string WithoutLayout(string code) => Layout().Replace(code, "");

    /// <summary>Whole programs, which begin with their usings, are run by <c>tests/programs/install.sh</c>.</summary>
    [GeneratedRegex("```csharp\n(?!using [A-Z])(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Code();

    /// <summary>White space, comments and trailing commas, all of which the formatter may move or add.</summary>
    [GeneratedRegex(@"\s|// .*|,(?=(\s|// .*\n)*[}\]])")]
    private static partial Regex Layout();
}
