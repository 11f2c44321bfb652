using System.Text.RegularExpressions;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// A default body in an interface lets a wrapper or a test double omit production behaviour without a compiler error.
/// </summary>
public partial class InterfaceTests
{
    [Fact]
    public void Interfaces_of_the_broker_have_no_default_bodies()
    {
        var found = Repository
            .Files(".cs")
            .Where(static path => path.StartsWith("src/", StringComparison.Ordinal))
            .SelectMany(static path => WithDefaultBodies(Repository.Read(path)));

        Assert.Empty(found);
    }

    [Theory]
    [InlineData("void Sync() { }", true)]
    [InlineData("void Sync()\n    {\n    }", true)]
    [InlineData("bool IsFull =>\n        false;", true)]
    [InlineData("bool IsFull { get { return false; } }", true)]
    [InlineData("bool IsFull { get; set; }", false)]
    [InlineData("/// <c>a => { }</c>\n    void Sync();", false)]
    [InlineData("static int Round(int bytes) => bytes;", false)]
    public void A_default_body_is_recognized(string member, bool hasBody) =>
        Assert.Equal(hasBody, WithDefaultBodies($"public interface IFile\n{{\n    {member}\n}}\n").Any());

    private static IEnumerable<string> WithDefaultBodies(string code) =>
        Declaration()
            .Matches(code)
            .Where(static match => Body().IsMatch(Allowed().Replace(match.Groups["members"].Value, "")))
            .Select(static match => match.Groups["name"].Value);

    [GeneratedRegex(
        @"^(?<indent> *)(?:[a-z]+ )*interface (?<name>I\w+)[^{;]*\{(?<members>(?s:.*?))^\k<indent>\}",
        RegexOptions.Multiline
    )]
    private static partial Regex Declaration();

    /// <summary>Matches a comment, a static member, or accessors without bodies.</summary>
    [GeneratedRegex(@"//.*|\bstatic (?!virtual )[^;{]*;|\{(?: (?:get|set|init);)+ \}")]
    private static partial Regex Allowed();

    [GeneratedRegex(@"=>|\{")]
    private static partial Regex Body();
}
