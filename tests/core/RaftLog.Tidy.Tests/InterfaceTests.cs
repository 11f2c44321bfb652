using System.Text.RegularExpressions;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// A default body in an interface lets a wrapper or a test double omit production behaviour without a compiler error.
/// </summary>
public partial class InterfaceTests
{
    /// <summary>
    /// Applications may implement these interfaces, which <c>BrokerServer</c> and <c>RaftLog.Raft</c> expose. The
    /// listed members were released with default bodies, and removing those would break such applications.
    /// </summary>
    private static readonly Dictionary<string, string[]> ReleasedDefaults = new()
    {
        ["IBrokerHealth"] = ["ReasonsAgainstRestart"],
        ["IDisk"] = ["Identify", "ReplacesInTwoSteps"],
        ["IDiskFile"] = ["WriteDirect", "Allocate", "DropCachedPages"],
        ["IKafkaConfigRules"] = ["TransactionNames"],
        ["ILogView"] = ["PendingBytes"],
    };

    [Fact]
    public void Interfaces_of_the_broker_have_no_default_bodies()
    {
        var found = Repository
            .Files(".cs")
            .Where(static path => path.StartsWith("src/", StringComparison.Ordinal))
            .SelectMany(static path => WithDefaultBodies(Repository.Read(path)));

        Assert.Equal(ReleasedDefaults.Keys.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void No_class_in_the_repository_inherits_a_default_body()
    {
        var classes = (
            from path in Repository.Files(".cs")
            from type in Class().Matches(Repository.Read(path))
            from released in ReleasedDefaults
            where type.Groups["bases"].Captures.Any(name => name.Value == released.Key)
            from member in released.Value
            select (
                Name: $"{path}: {type.Groups["name"].Value}.{member}",
                IsDeclared: Regex.IsMatch(type.Groups["members"].Value, $@"public [^=;]*\b{member}\b")
            )
        ).ToList();

        Assert.Contains(
            ("tests/core/RaftLog.Storage.Tests/Disks/TwoStepDisk.cs: TwoStepDisk.ReplacesInTwoSteps", true),
            classes
        );
        Assert.Empty(classes.Where(static each => !each.IsDeclared).Select(static each => each.Name));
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

    /// <summary>Matches a class with base types. The lookahead lets nested classes match too.</summary>
    [GeneratedRegex(
        @"^(?<indent> *)(?:[a-z]+ )*class (?<name>\w+)(?:\([^)]*\))?\s*:(?:[\s,]*(?<bases>\w+)\b)+\s*\{(?=(?<members>(?s:.*?))^\k<indent>\})",
        RegexOptions.Multiline
    )]
    private static partial Regex Class();

    /// <summary>Matches a comment, a static member, or accessors without bodies.</summary>
    [GeneratedRegex(@"//.*|\bstatic (?!virtual )[^;{]*;|\{(?: (?:get|set|init);)+ \}")]
    private static partial Regex Allowed();

    [GeneratedRegex(@"=>|\{")]
    private static partial Regex Body();
}
