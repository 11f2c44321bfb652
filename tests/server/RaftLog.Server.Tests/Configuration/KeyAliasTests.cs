using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Key names of earlier releases keep working in every source.</summary>
public class KeyAliasTests
{
    public static TheoryData<string, string, string> Keys =>
        new()
        {
            { "admin.tls", "revoked", "withdrawn" },
            { "listeners.0.tls", "revoked", "withdrawn" },
            { "listeners.0.sasl.oauth", "jwksFile", "keysFile" },
            { "listeners.0.sasl.oauth", "jwksUrl", "keysUrl" },
        };

    [Theory]
    [MemberData(nameof(Keys))]
    public void Every_source_accepts_both_names_and_overrides_the_file_under_either(
        string section,
        string name,
        string oldName
    )
    {
        foreach (var (used, other) in new[] { (name, oldName), (oldName, name) })
        {
            var key = $"{section}.{used}";
            var overridden = Yaml(section, $"{other}: overridden");
            BrokerConfiguration[] sources =
            [
                BrokerConfiguration.Parse("broker.yaml", Yaml(section, $"{used}: chosen"), [], []),
                BrokerConfiguration.Parse("broker.yaml", overridden, [new(Variable(key, "__"), "chosen")], []),
                BrokerConfiguration.Parse("broker.yaml", overridden, [], [$"{key}=chosen"]),
                BrokerConfiguration.OfSection("RaftLog", [new(key.Replace('.', ':'), "chosen")]),
            ];

            Assert.All(sources, configuration =>
            {
                var entry = Assert.Single(ConfigListing.Of(configuration), listed => listed.Key == $"{section}.{name}");
                Assert.Equal("chosen", entry.Value);
                Assert.NotNull(entry.Source);
                Assert.DoesNotContain(configuration.Errors, error =>
                    error.Problem.StartsWith("duplicate key", StringComparison.Ordinal)
                );
            });
        }
    }

    [Theory]
    [MemberData(nameof(Keys))]
    public void Both_names_in_one_file_are_a_duplicate(string section, string name, string oldName)
    {
        var configuration = BrokerConfiguration.Parse("broker.yaml", Yaml(section, $"{name}: a, {oldName}: b"), [], []);

        Assert.Contains(configuration.Errors, error => error.Problem == $"duplicate key; remove its alias '{oldName}'");
    }

    [Theory]
    [InlineData("admin.tls.revoked")]
    [InlineData("admin.tls.withdrawn")]
    public void Variable_with_single_underscores_is_reported_under_either_name(string key)
    {
        var configuration = BrokerConfiguration.Parse("broker.yaml", "", [new(Variable(key, "_"), "revoked.pem")], []);

        Assert.Contains(
            $"did you mean {Variable(key, "__")}?",
            Assert.Single(configuration.Errors).Problem,
            StringComparison.Ordinal
        );
    }

    private static string Variable(string key, string separator) =>
        $"raftlog.{key}".Replace(".", separator, StringComparison.Ordinal).ToUpperInvariant();

    private static string Yaml(string section, string keys) =>
        Enumerable
            .Reverse(section.Split('.'))
            .Aggregate($"{{ {keys} }}", (inner, name) => name == "0" ? $"[{inner}]" : $"{{ {name}: {inner} }}");
}
