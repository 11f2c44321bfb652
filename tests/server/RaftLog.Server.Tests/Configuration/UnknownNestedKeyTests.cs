using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>An ignored key could leave a revoked certificate trusted.</summary>
public class UnknownNestedKeyTests
{
    [Theory]
    [InlineData("admin.tls.withdrawn")]
    [InlineData("listeners.0.tls.withdrawn")]
    [InlineData("listeners.0.sasl.oauth.keysUrl")]
    public void Every_source_rejects_the_key(string key)
    {
        var yaml = Enumerable
            .Reverse(key.Split('.'))
            .Aggregate("value", static (inner, name) => name == "0" ? $"[{inner}]" : $"{{ {name}: {inner} }}");
        var variable = $"raftlog.{key}".Replace(".", "__", StringComparison.Ordinal).ToUpperInvariant();
        BrokerConfiguration[] sources =
        [
            BrokerConfiguration.Parse("broker.yaml", yaml, [], []),
            BrokerConfiguration.Parse("broker.yaml", "", [new(variable, "value")], []),
            BrokerConfiguration.Parse("broker.yaml", "", [], [$"{key}=value"]),
            BrokerConfiguration.OfSection("RaftLog", [new(key.Replace('.', ':'), "value")]),
        ];

        Assert.All(sources, configuration =>
            Assert.Contains(configuration.Errors, error =>
                error.ToString().Contains(key, StringComparison.OrdinalIgnoreCase)
                && error.Problem.StartsWith("unknown key", StringComparison.Ordinal)
            )
        );
    }
}
