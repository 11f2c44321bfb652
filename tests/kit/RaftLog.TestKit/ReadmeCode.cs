using System.Text.RegularExpressions;

namespace RaftLog.TestKit;

/// <summary>Checks that the C# examples in a README also appear in a test, which compiles and runs them.</summary>
internal static partial class ReadmeCode
{
    /// <summary>Fails when the README shows code that the test does not have.</summary>
    /// <param name="readme">The README's path, relative to the repository root.</param>
    /// <param name="test">The test file's path, relative to the repository root.</param>
    internal static void AssertRuns(string readme, string test)
    {
        var run = WithoutLayout(Repository.Read(test));
        var shown = Code().Matches(Repository.Read(readme)).Select(static m => m.Groups[1].Value).ToList();

        Assert.NotEmpty(shown);
        Assert.All(shown, code => Assert.Contains(WithoutLayout(code), run, StringComparison.Ordinal));
    }

    private static string WithoutLayout(string code) => Layout().Replace(code, "");

    /// <summary>Whole programs, which begin with their usings, are run by <c>RaftLog.Snippets</c>.</summary>
    [GeneratedRegex("```csharp\n(?!using [A-Z])(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Code();

    /// <summary>White space, comments and trailing commas, all of which the formatter may move or add.</summary>
    [GeneratedRegex(@"\s|// .*|,(?=(\s|// .*\n)*[}\]])")]
    private static partial Regex Layout();
}
