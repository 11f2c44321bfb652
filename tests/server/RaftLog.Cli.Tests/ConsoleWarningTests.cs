using System.Text.RegularExpressions;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Tests;

/// <summary>The console cannot call <see cref="RetentionChange"/>, so it has a copy of its list of configs.</summary>
public partial class ConsoleWarningTests
{
    [Fact]
    public void The_console_warns_of_the_same_configs_as_the_CLI()
    {
        var source = Repository.Read("src/RaftLog.Console/src/pages/edit-config.ts");

        var listed = RetentionConfigs().Match(source).Groups["name"].Captures.Select(static name => name.Value);

        Assert.Equal(RetentionChange.Configs.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"const retentionConfigs = \[(\s*'(?<name>[^']+)',?)*\s*\];")]
    private static partial Regex RetentionConfigs();
}
