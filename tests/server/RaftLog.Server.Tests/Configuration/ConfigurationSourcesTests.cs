using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

public class ConfigurationSourcesTests
{
    [Fact]
    public void Empty_file_is_the_defaults_on_loopback()
    {
        foreach (var yaml in (string[])["", "# nothing\n", "---\n", "node:\nlisteners:\n"])
        {
            var configuration = Load.Yaml(yaml);

            Assert.Empty(configuration.Errors);
            var listener = Assert.Single(configuration.Options.Listeners);
            Assert.Equal("127.0.0.1:9092", listener.ToEndPoint().ToString());
            Assert.Equal("127.0.0.1:9644", configuration.Options.Admin.ToEndPoint().ToString());
            Assert.Equal(1, configuration.Options.Node.Id);
        }
    }

    [Fact]
    public void Each_source_wins_over_the_one_before()
    {
        const string Yaml = "node: { id: 2, rack: file, dataDir: file }\n";
        var environment = new Dictionary<string, string>
        {
            ["RAFTLOG__NODE__RACK"] = "environment",
            ["RAFTLOG__NODE__DATADIR"] = "environment",
        };

        var options = Load.All(Yaml, environment, ["node.dataDir=first", "node.dataDir=last"]).Options;

        Assert.Equal((2, "environment", "last"), (options.Node.Id, options.Node.Rack, options.Node.DataDir));
    }

    [Fact]
    public void A_higher_priority_source_overrides_an_invalid_value()
    {
        var configuration = Load.All("node:\n  id: x1\n", [], ["node.id=4"]);

        Assert.Empty(configuration.Errors);
        Assert.Equal(4, configuration.Options.Node.Id);
    }

    [Fact]
    public void Environment_names_any_key_without_regard_to_case()
    {
        var options = Load.All(
            "",
            new()
            {
                ["RAFTLOG__LISTENERS__0__PORT"] = "19092",
                ["RAFTLOG__TOPICDEFAULTS__RETENTION_MS"] = "7d",
                ["RAFTLOG__TOPICDEFAULTS__RAFTLOG_DURABILITY"] = "quorum-memory",
                ["raftlog__autoCreateTopics"] = "false",
                ["RAFTLOG__NETWORK__REQUESTBYTESMAX"] = "1MiB",
            }
        ).Options;

        Assert.Equal(19092, options.Listeners[0].Port);
        Assert.Equal("604800000", options.TopicDefaults["retention.ms"]);
        Assert.Equal("quorum-memory", options.TopicDefaults["raftlog.durability"]);
        Assert.False(options.AutoCreateTopics);
        Assert.Equal(1 << 20, options.Network.RequestBytesMax);
    }

    [Fact]
    public void Settings_reach_every_shape_of_key()
    {
        var configuration = Load.Set(
            "listeners.1.name=internal",
            "listeners.1.port=0",
            "topicDefaults.segment.bytes=64KiB",
            "topicDefaults.retention.ms=-1",
            "cluster.seeds=1@127.0.0.1:19291",
            "logging.level=debug",
            "logging.format=text",
            "cluster.heartbeat=50ms",
            "node.rack=",
            "network.connectionsPerIpMax=5"
        );
        var options = configuration.Options;

        Assert.Empty(configuration.Errors);
        Assert.Equal(["external", "internal"], options.Listeners.Select(l => l.Name));
        Assert.Equal("65536", options.TopicDefaults["segment.bytes"]);
        Assert.Equal("-1", options.TopicDefaults["retention.ms"]);
        var seed = Assert.Single(options.Cluster.Seeds);
        Assert.Equal((1, "127.0.0.1:19291"), (seed.Id, seed.Address));
        Assert.Equal((LogLevel.Debug, LogFormat.Text), (options.Logging.Level, options.Logging.Format));
        Assert.Equal(TimeSpan.FromMilliseconds(50), options.Cluster.Heartbeat);
        Assert.Null(options.Node.Rack);
        Assert.Equal(5, options.Network.ConnectionsPerIpMax);
    }

    [Fact]
    public void Seeds_are_a_list_or_a_string()
    {
        foreach (
            var yaml in (string[])
                ["cluster:\n  seeds:\n    - { id: 1, address: node1:9093 }\n", "cluster: { seeds: 1@node1:9093 }\n"]
        )
        {
            var seed = Assert.Single(Load.Yaml(yaml).Options.Cluster.Seeds);
            Assert.Equal((1, "node1:9093"), (seed.Id, seed.Address));
        }
    }

    [Fact]
    public void One_file_serves_three_nodes()
    {
        const string Yaml = """
            node: { dataDir: "data/node-{node.id}" }
            cluster:
              seeds: 1@127.0.0.1:9191,2@127.0.0.1:9192,3@127.0.0.1:9193
            listeners:
              - port: 909{node.id}
            admin: { port: "964{node.id}" }
            """;

        var first = Load.All(Yaml, [], []).Options;
        var third = Load.All(Yaml, new() { ["RAFTLOG__NODE__ID"] = "3" }, ["admin.port=1{node.id}"]).Options;

        Assert.Equal(
            (1, "data/node-1", 9091, 9641),
            (first.Node.Id, first.Node.DataDir, first.Listeners[0].Port, first.Admin.Port)
        );
        Assert.Equal(
            (3, "data/node-3", 9093, 13),
            (third.Node.Id, third.Node.DataDir, third.Listeners[0].Port, third.Admin.Port)
        );
        Assert.Equal(("127.0.0.1", 9191), (PeerListener.AddressOf(first), PeerListener.PortOf(first)));
        Assert.Equal(("127.0.0.1", 9193), (PeerListener.AddressOf(third), PeerListener.PortOf(third)));
        Assert.Equal(new PeerEndpoint("127.0.0.1", 9193), PeerListener.AdvertisedOf(third, boundPort: 9193));
        Assert.False(PeerListener.IsStandalone(first));
    }

    [Fact]
    public void A_non_seed_broker_listens_on_the_configured_address()
    {
        var options = Load.All(
            "cluster: { seeds: 1@127.0.0.1:9191 }",
            [],
            ["node.id=4", "cluster.listener.port=0"]
        ).Options;

        Assert.False(PeerListener.IsStandalone(options));
        Assert.Null(PeerListener.OwnSeed(options));
        var peer = PeerListener.AdvertisedOf(options, boundPort: 55555);
        Assert.Equal(("127.0.0.1", 55555), (peer.Host, peer.Port));
        Assert.True(PeerListener.IsStandalone(new BrokerOptions()));
        Assert.True(PeerListener.IsStandalone(Load.Yaml("cluster: { seeds: 1@127.0.0.1:9191 }").Options));
    }

    [Theory]
    [InlineData(
        "cluster: { seeds: '1@a:1,2@b:2,3@c:3', listener: { address: 0.0.0.0 } }",
        "does not authenticate brokers"
    )]
    [InlineData("cluster: { seeds: '1@localhost:1,2@localhost:2' }", "2 seeds tolerate no more failures than 1")]
    [InlineData(
        "cluster: { seeds: '1@a:1,2@b:2,3@c:3', secretFile: s, listener: { address: 0.0.0.0 } }",
        "advertises a loopback address"
    )]
    public void Common_user_mistakes_are_reported(string yaml, string warning)
    {
        var configuration = Load.Yaml(yaml);

        Assert.Empty(configuration.Lines());
        Assert.Contains(BrokerOptionsChecks.WarningsOf(configuration.Options), w =>
            w.Contains(warning, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Quoted_null_is_text_and_plain_null_is_not()
    {
        Assert.Equal("null", Load.Yaml("node: { rack: 'null' }").Options.Node.Rack);
        Assert.Null(Load.Yaml("node: { rack: null }").Options.Node.Rack);
    }

    [Fact]
    public void YAML_aliases_expand_to_their_anchors()
    {
        var options = Load.Yaml("node: { rack: &here zone-a }\ncluster: { name: *here }\n").Options;

        Assert.Equal("zone-a", options.Cluster.Name);
    }

    [Fact]
    public void Overriding_an_alias_does_not_change_its_anchor()
    {
        const string Yaml = "listeners:\n  - &first { name: a, port: 1, address: 127.0.0.1 }\n  - *first\n";

        var configuration = Load.All(Yaml, [], ["listeners.1.port=2", "listeners.1.name=b"]);

        Assert.Empty(configuration.Lines());
        Assert.Equal([("a", 1), ("b", 2)], configuration.Options.Listeners.Select(static l => (l.Name, l.Port)));
        Assert.StartsWith("broker.yaml:3:5: listeners.1", Load.Yaml(Yaml).Lines()[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Merge_keys_supply_the_keys_that_a_section_omits()
    {
        const string Yaml = """
            listeners:
              - &first { name: a, port: 1, advertised: "h:1", address: 127.0.0.1 }
              - &second { <<: *first, name: b, port: 2 }
              - name: c
                <<: [{ port: 3 }, *second]
            """;

        var configuration = Load.All(Yaml, [], ["listeners.1.advertised=h:2"]);

        Assert.Empty(configuration.Lines());
        Assert.Equal(
            [("a", 1, "h:1"), ("b", 2, "h:2"), ("c", 3, "h:1")],
            configuration.Options.Listeners.Select(static l => (l.Name, l.Port, l.Advertised))
        );
    }

    [Fact]
    public void Nested_alias_expansion_is_bounded()
    {
        var lines = Enumerable
            .Range(1, 30)
            .Select(static i => $"a{i}: &a{i} [*a{i - 1}, *a{i - 1}, *a{i - 1}, *a{i - 1}]");

        var errors = Load.Yaml("a0: &a0 [1]\n" + string.Join('\n', lines)).Lines();

        Assert.Contains(errors, static e =>
            e.Contains("expands to too many nodes or levels", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("node:\n  id:\t7\t# tab\n\t\n\t# tab\n  rack:\ta\n")]
    [InlineData("\t# tab\r\nnode:\r\n  id: 7\r\n\t\r\n  rack: a\r\n\t")]
    [InlineData("node: {\n\tid: 7,\n\track: a\n}\n")]
    public void Tabs_that_indent_nothing_do_no_harm(string yaml)
    {
        var configuration = Load.Yaml(yaml);

        Assert.Empty(configuration.Lines());
        Assert.Equal((7, "a"), (configuration.Options.Node.Id, configuration.Options.Node.Rack));
    }

    [Theory]
    [InlineData(null, "127.0.0.1", 5000)]
    [InlineData("broker-1.example.com:19092", "broker-1.example.com", 19092)]
    [InlineData("[::1]:7", "::1", 7)]
    public void Clients_receive_the_advertised_address_or_the_bound_one(string? advertised, string host, int port)
    {
        var listener = new ListenerOptions { Port = 0, Advertised = advertised };

        Assert.Equal((host, port), listener.AdvertisedEndpoint(boundPort: 5000));
    }
}
