using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Files that follow the habits of Compose, a shell or Kafka.</summary>
public class UnintendedConfigurationTests
{
    [Theory]
    [InlineData("${NAME}", "blue")]
    [InlineData("a-${NAME}-{node.id}", "a-blue-1")]
    [InlineData("${UNSET:-red}", "red")]
    [InlineData("$${NAME}", "${NAME}")]
    [InlineData("${NESTED}", "${NAME}")]
    public void A_placeholder_is_expanded_on_request_and_otherwise_reported(string text, string expanded)
    {
        var yaml = $"cluster: {{ name: '{text}' }}";

        var (on, off) = (Parse($"{yaml}\nexpandVariables: true"), Parse(yaml));

        Assert.Equal(expanded, on.Options.Cluster.Name);
        Assert.Empty(on.Warnings);
        Assert.Equal(text.Replace("{node.id}", "1", StringComparison.Ordinal), off.Options.Cluster.Name);
        Assert.StartsWith(
            "broker.yaml:1:12: cluster.name has a placeholder",
            Assert.Single(off.Warnings),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("~/data", "/srv/anna/data")]
    [InlineData("~data", "~data")]
    public void A_leading_tilde_is_the_home_directory(string text, string expanded) =>
        Assert.Equal(expanded, Parse($"expandVariables: true\nnode: {{ dataDir: '{text}' }}").Options.Node.DataDir);

    [Theory]
    [InlineData("$HOME/data")]
    [InlineData("data-${node.id}")]
    public void A_dollar_sign_that_is_never_expanded_is_reported(string text) =>
        Assert.Contains(
            "has a $ that is taken as text",
            Assert.Single(Parse($"expandVariables: true\nnode: {{ dataDir: '{text}' }}").Warnings),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_variable_of_an_application_is_explained() =>
        Assert.EndsWith(
            "unset it for the broker",
            Assert.Single(
                BrokerConfiguration.Parse("broker.yaml", "", [new("RaftLog__BootstrapServers", "a")], []).Lines()
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_value_from_the_command_line_is_not_expanded() =>
        Assert.Equal("${NAME}", Parse("expandVariables: true", "cluster.name=${NAME}").Options.Cluster.Name);

    [Theory]
    [InlineData("expandVariables: true\nnode:\n  rack: a${UNSET}", "needs the environment variable UNSET")]
    [InlineData("admin:\n  port: ${PORT}", "set expandVariables: true")]
    [InlineData("topicDefaults: { replication.factor: 3 }", "did you mean 'default.replication.factor'?")]
    [InlineData("topicDefaults: { cleanup.policy: [compact, delete] }", "join its items with commas")]
    [InlineData("node.id: 2", "write 'id' indented under 'node:'")]
    [InlineData("broker.id: 2", "Kafka's broker.id is node.id here")]
    [InlineData("log.dirs: /data", "Kafka's log.dirs is node.dataDir here")]
    [InlineData("num.partitions: 3", "it belongs under 'topicDefaults'")]
    [InlineData("log.retention.hours: 24", "write 'retention.ms: 24h' under 'topicDefaults'")]
    [InlineData("cluster: { seeds: [node1:9093] }", "expected a seed such as { id: 1, address: node1:9093 }")]
    public void An_error_gives_the_fix(string yaml, string advice) =>
        Assert.Contains(advice, Assert.Single(Parse(yaml).Lines()), StringComparison.Ordinal);

    [Theory]
    [InlineData("num.partitions=3", "it belongs under 'topicDefaults'")]
    [InlineData("broker.id=2", "Kafka's broker.id is node.id here")]
    public void An_error_on_the_command_line_gives_the_same_fix(string setting, string advice) =>
        Assert.Contains(advice, Assert.Single(Parse("", setting).Lines()), StringComparison.Ordinal);

    [Theory]
    [InlineData("node1.example:9092", 1)]
    [InlineData("localhost:19092", 0)]
    public void A_loopback_listener_that_advertises_another_host_is_reported(string advertised, int warnings) =>
        Assert.Equal(
            warnings,
            BrokerOptionsChecks.WarningsOf(Parse("", $"listeners.0.advertised={advertised}").Options).Count
        );

    private static BrokerConfiguration Parse(string yaml, params string[] settings) =>
        BrokerConfiguration.Parse(
            "broker.yaml",
            yaml,
            [new("NAME", "blue"), new("NESTED", "${NAME}"), new("HOME", "/srv/anna"), new("USERPROFILE", "/srv/anna")],
            settings,
            new KafkaConfigRules()
        );
}
