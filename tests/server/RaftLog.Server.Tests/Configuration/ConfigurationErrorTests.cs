using CsCheck;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Each row has a file and its exact stderr output. Operators and editors depend on these lines.</summary>
public class ConfigurationErrorTests
{
    public static TheoryData<string, string[]> Files =>
        new()
        {
            {
                "listeners:\n  - name: a\n    port: 99999\n  - nmae: b\n    port: 2",
                [
                    "broker.yaml:3:5: listeners.0.port: must be between 0 and 65535, is 99999",
                    "broker.yaml:4:5: listeners.1.nmae: unknown key; did you mean 'name'?",
                ]
            },
            {
                "storage:\n  walSize: 64",
                ["broker.yaml:2:3: storage.walSize: must be 0 or at least 256KiB, is 64 bytes"]
            },
            { "node:\n  datadir: x", ["broker.yaml:2:3: node.datadir: unknown key; did you mean 'dataDir'?"] },
            { "node:\n  colour: x", ["broker.yaml:2:3: node.colour: unknown key; expected one of id, dataDir, rack"] },
            { "node:\n  id: x1", ["broker.yaml:2:3: node.id: 'x1' is not a whole number, at least 0"] },
            {
                "node:\n  id: 99999999999999999999",
                ["broker.yaml:2:3: node.id: must be between 0 and 2147483647, is 99999999999999999999"]
            },
            {
                "listeners:\n  - port: x",
                ["broker.yaml:2:5: listeners.0.port: 'x' is not a whole number from 0 to 65535"]
            },
            {
                "listeners:\n  - address: '[::1]:9092'",
                ["broker.yaml:2:5: listeners.0.address: '[::1]:9092' is not an IP address or localhost"]
            },
            {
                "cluster:\n  seeds: [{ id: 2 }, { id: 3 }]\n  listener: { address: localhost }",
                [
                    "broker.yaml:2:11: cluster.seeds.0.address: is required",
                    "broker.yaml:2:22: cluster.seeds.1.address: is required",
                ]
            },
            { "node:\n  id: -1", ["broker.yaml:2:3: node.id: must be at least 0, is -1"] },
            { "node:\n  id:", ["broker.yaml:2:3: node.id: needs a value: a whole number, at least 0"] },
            { "node:\n  id: [1]", ["broker.yaml:2:3: node.id: expected a whole number, at least 0, found a list"] },
            { "node:\n  id: 1\n  id: 2", ["broker.yaml:3:3: node.id: duplicate key; the first is on line 2"] },
            { "node:\n  dataDir: ''", ["broker.yaml:2:3: node.dataDir: needs a value: a folder"] },
            { "node: 3", ["broker.yaml:1:1: node: expected a section of keys, found a value"] },
            { "listeners: 3", ["broker.yaml:1:1: listeners: expected a list, found a value"] },
            { "listeners: []", ["broker.yaml:1:1: listeners: needs at least 1 item"] },
            { "listeners:\n  - 3", ["broker.yaml:2:5: listeners.0: expected a section of keys, found a value"] },
            { "- a\n- b", ["broker.yaml:1:1: the file must be a mapping of keys, not a list"] },
            { "autoCreateTopics: yes", ["broker.yaml:1:1: autoCreateTopics: 'yes' is not true or false"] },
            {
                "storage:\n  minFreeDisk: 64MB",
                [
                    "broker.yaml:2:3: storage.minFreeDisk: '64MB' is not a size from 0B to 1024TiB (units: B, KiB, MiB, GiB, TiB)",
                ]
            },
            {
                "network:\n  requestBytesMax: 512",
                ["broker.yaml:2:3: network.requestBytesMax: must be between 1KiB and 1GiB, is 512B"]
            },
            {
                "network:\n  idleTimeout: 10 min",
                [
                    "broker.yaml:2:3: network.idleTimeout: '10 min' is not a duration from 1s to 1d (units: ms, s, m, h, d)",
                ]
            },
            {
                "network:\n  idleTimeout: 5ms",
                ["broker.yaml:2:3: network.idleTimeout: must be between 1s and 1d, is 5ms"]
            },
            {
                "network:\n  idleTimeout: 99999999999999d",
                [
                    "broker.yaml:2:3: network.idleTimeout: '99999999999999d' is not a duration from 1s to 1d (units: ms, s, m, h, d)",
                ]
            },
            {
                "logging:\n  level: inof",
                [
                    "broker.yaml:2:3: logging.level: 'inof' is not one of trace, debug, info, warn, error, none; did you mean 'info'?",
                ]
            },
            {
                "listeners:\n  - address: example.com",
                ["broker.yaml:2:5: listeners.0.address: 'example.com' is not an IP address or localhost"]
            },
            {
                "listeners:\n  - advertised: example.com",
                ["broker.yaml:2:5: listeners.0.advertised: 'example.com' is not host:port with a port from 1 to 65535"]
            },
            {
                "cluster:\n  id: abc",
                ["broker.yaml:2:3: cluster.id: 'abc' is not a cluster id of 22 URL-safe base64 characters"]
            },
            // A tab is reported at its own position, not at the start of the section.
            {
                "node:\n\tid: 1\n\track: a\n",
                ["broker.yaml:2:1: not valid YAML: a tab cannot indent a line; write spaces instead"]
            },
            {
                "node:\n  id: 1\n  \track: a\n",
                ["broker.yaml:3:3: not valid YAML: a tab cannot indent a line; write spaces instead"]
            },
            {
                "admin: {\n\tport: 1 }\nlisteners:\n\t- port: 2\n",
                ["broker.yaml:4:1: not valid YAML: a tab cannot indent a line; write spaces instead"]
            },
            {
                "node:\r\n  rack: \"a\r\n\tb\"\r\n",
                ["broker.yaml:3:1: not valid YAML: a tab cannot indent a line; write spaces instead"]
            },
            {
                "node:\n  id:\u00a02\n  rack: a\n",
                [
                    "broker.yaml:2:6: not valid YAML: a no-break space (U+00A0) follows the colon; write a plain one instead",
                ]
            },
            // Merge keys.
            {
                "node:\n  <<: 3\n",
                ["broker.yaml:2:3: node.<<: can only merge a section (<<: *name), but found a value"]
            },
            {
                "node:\n  <<: { id: 2 }\n  <<: { rack: a }\n",
                ["broker.yaml:3:3: node.<<: duplicate key; <<: [*one, *other] merges several sections"]
            },
            // Unsupported keys are rejected, never ignored.
            {
                "admin:\n  auth: true",
                [
                    "broker.yaml:2:3: admin.auth: unknown key; configure authentication with admin.tls and admin.tokenFile",
                ]
            },
            {
                "quotas: {}",
                ["broker.yaml:1:1: quotas: unknown key; quotas are stored in the cluster: use 'raftlog quota set'"]
            },
            // Conflicts between keys.
            {
                "listeners:\n  - tls: { certificate: a }",
                [
                    "broker.yaml:2:5: listeners.0.tls: has no effect while listeners.0.security is plaintext; set that to tls, or remove this key",
                ]
            },
            {
                "listeners:\n  - security: tls",
                ["broker.yaml:2:5: listeners.0.tls.certificate: is required because listeners.0.security is tls"]
            },
            {
                "listeners:\n  - security: tls\n    tls: { key: a }",
                ["broker.yaml:3:5: listeners.0.tls.certificate: is required because listeners.0.security is tls"]
            },
            {
                "listeners:\n  - name: a\n  - name: b",
                ["broker.yaml:3:5: listeners.1.port: port 9092 is already taken by listeners.0"]
            },
            {
                "listeners:\n  - name: a\n  - name: a\n    port: 1",
                ["broker.yaml:3:5: listeners.1.name: 'a' is already the name of listeners.0"]
            },
            { "listeners:\n  - port: 9644", ["admin.port: port 9644 is already taken by listeners.0"] },
            {
                "listeners:\n  - { name: a, port: 7, address: 0.0.0.0, advertised: 'h:7' }\n  - { name: b, port: 7 }",
                ["broker.yaml:3:16: listeners.1.port: port 7 is already taken by listeners.0"]
            },
            {
                "listeners:\n  - address: 0.0.0.0",
                [
                    "broker.yaml:2:5: listeners.0.advertised: is required when the address is 0.0.0.0, which clients cannot connect to",
                ]
            },
            {
                "listeners:\n  - advertised: 0.0.0.0:9092",
                [
                    "broker.yaml:2:5: listeners.0.advertised: must be an address that clients can connect to, is 0.0.0.0:9092",
                ]
            },
            {
                "admin:\n  address: 0.0.0.0",
                [
                    "broker.yaml:2:3: admin.address: 0.0.0.0 is not loopback, so authentication requires TLS; set admin.tls, or disable authentication with admin.insecure: true for metrics and health, and also admin.anonymous: true for the console",
                ]
            },
            {
                "cluster:\n  heartbeat: 300ms",
                [
                    "broker.yaml:2:3: cluster.electionTimeout: must be at least three times cluster.heartbeat (900ms), is 600ms",
                ]
            },
            {
                "cluster:\n  seeds: 1@node1:9093,2@node2:9093",
                [
                    "broker.yaml:2:3: cluster.listener.address: is required: seed 1 is reached at node1:9093, which is not loopback; 0.0.0.0 listens on all interfaces",
                ]
            },
            {
                "cluster:\n  seeds: 2@node2:9093",
                [
                    "broker.yaml:2:3: cluster.listener.address: is required: the seeds are on other machines and connect to this broker too; 0.0.0.0 listens on all interfaces",
                ]
            },
            {
                "cluster:\n  seeds: 2@node2:9093\n  listener: { address: 0.0.0.0 }",
                [
                    "broker.yaml:3:3: cluster.listener.advertised: is required when the address is 0.0.0.0, which other brokers cannot connect to",
                ]
            },
            {
                "cluster:\n  seeds:\n    - { id: 1, address: 'localhost:1' }\n    - { id: 1, address: 'localhost:2' }",
                ["broker.yaml:4:9: cluster.seeds.1.id: 1 is already the id of cluster.seeds.0"]
            },
            {
                "cluster:\n  seeds:\n    - { id: 1, address: 'localhost:1' }\n    - { id: 2, address: 'localhost:1' }",
                ["broker.yaml:4:16: cluster.seeds.1.address: localhost:1 is already the address of cluster.seeds.0"]
            },
            {
                "cluster:\n  seeds: [localhost:9191, localhost:9192]",
                [
                    "broker.yaml:2:11: cluster.seeds.0: expected a seed such as { id: 1, address: node1:9093 }, found a value",
                    "broker.yaml:2:27: cluster.seeds.1: expected a seed such as { id: 1, address: node1:9093 }, found a value",
                ]
            },
            {
                "cluster:\n  seeds: 1@localhost:9092,2@localhost:9094",
                ["broker.yaml:1:1: cluster.listener.port: port 9092 is already taken by listeners.0"]
            },
            { "cluster:\n  seeds: 2@localhost", ["broker.yaml:2:3: cluster.seeds: '2@localhost' is not id@host:port"] },
            { "cluster:\n  seeds:\n    - id: 1", ["broker.yaml:3:7: cluster.seeds.0.address: is required"] },
            {
                "topicDefaults:\n  retention: { ms: 1 }",
                [
                    "broker.yaml:2:3: topicDefaults.retention: expected a value, found a section of keys; write the name with its dots, as Kafka does",
                ]
            },
            {
                "network:\n  requestBytesMax: 512MiB",
                [
                    "broker.yaml:2:3: network.requestMemoryMax: must be at least network.requestBytesMax (512MiB), is 256MiB",
                ]
            },
        };

    [Theory]
    [MemberData(nameof(Files))]
    public void A_file_error_reports_its_location_and_cause(string yaml, string[] lines)
    {
        var configuration = Load.Yaml(yaml);

        Assert.Equal(lines, configuration.Lines());
        Assert.False(configuration.IsValid);
    }

    [Theory]
    [InlineData("# Kafka\r\n\r\nprocess.roles=broker\r\n# logs\r\nlog.dirs=/data\r\n", 3)]
    [InlineData("listeners = PLAINTEXT://:9092", 1)]
    public void A_properties_file_is_named_as_such(string text, int line) =>
        Assert.StartsWith(
            $"broker.yaml:{line}:1: this looks like Kafka's server.properties",
            Assert.Single(Load.All(text, []).Lines()),
            StringComparison.Ordinal
        );

    [Fact]
    public void All_errors_of_all_sources_are_reported_at_once_in_reading_order()
    {
        var configuration = Load.All(
            "metrics:\n  perPartition: maybe\nnode:\n  rak: a\n  id: 5\n",
            new()
            {
                ["RAFTLOG__NODE__ID"] = "x1",
                ["RAFTLOG__NODES__ID"] = "1",
                ["RAFTLOG_CONTAINER"] = "1",
                ["PATH"] = "/bin",
            },
            ["node.idd=3", "novalue", "admin.port=70000"]
        );

        Assert.Equal(
            [
                "broker.yaml:2:3: metrics.perPartition: 'maybe' is not true or false",
                "broker.yaml:4:3: node.rak: unknown key; did you mean 'rack'?",
                "RAFTLOG__NODES__ID: nodes.id: unknown key; did you mean 'node'?",
                "RAFTLOG__NODE__ID: node.id: 'x1' is not a whole number, at least 0",
                "--set node.idd=3: unknown key; did you mean 'id'?",
                "--set novalue: expected key=value",
                "--set admin.port=70000: must be between 0 and 65535, is 70000",
            ],
            configuration.Lines()
        );
    }

    [Theory]
    [InlineData(
        "listeners.1.port=1",
        "--set listeners.1.port=1: listeners.1.name: 'external' is already the name of listeners.0"
    )]
    [InlineData(
        "listeners.3.port=1",
        "--set listeners.3.port=1: listeners.3: there is no listeners.1 before it; number items from 0 without gaps"
    )]
    [InlineData(
        "listeners.first.port=1",
        "--set listeners.first.port=1: listeners.first: 'first' is not a list index (0, 1, ...)"
    )]
    [InlineData(
        "listeners.0=1",
        "--set listeners.0=1: is a section, not a value; set one of its keys: name, address, port, advertised, security, tls, sasl"
    )]
    [InlineData("node=3", "--set node=3: is a section, not a value; set one of its keys: id, dataDir, rack")]
    [InlineData("node.id.x=3", "--set node.id.x=3: node.id: is a value and has no subkeys")]
    [InlineData(
        "listeners.0.tls.key=a",
        "--set listeners.0.tls.key: listeners.0.tls: has no effect while listeners.0.security is plaintext; set that to tls, or remove this key"
    )]
    [InlineData(
        "cluster.seeds=1@localhost:1,2@b:2,1@b:3",
        "--set cluster.seeds=1@localhost:1,2@b:2,1@b:3: cluster.seeds.2.id: 1 is already the id of cluster.seeds.0"
    )]
    public void An_invalid_setting_reports_the_cause(string setting, string line) =>
        Assert.Equal([line], Load.Set(setting).Lines());

    /// <summary>
    /// Shells and containers set many variables with the same prefix. Only a variable that matches a key can be a typo.
    /// </summary>
    [Theory]
    [InlineData("RAFTLOG_NODE_ID", "RAFTLOG__NODE__ID")]
    [InlineData("raftlog_node_id", "RAFTLOG__NODE__ID")]
    [InlineData("RAFTLOG__NODE_ID", "RAFTLOG__NODE__ID")]
    [InlineData("RAFTLOG_NODE__ID", "RAFTLOG__NODE__ID")]
    [InlineData("RAFTLOG.NODE.ID", "RAFTLOG__NODE__ID")]
    [InlineData("RAFTLOG_NODE_DATA_DIR", "RAFTLOG__NODE__DATADIR")]
    [InlineData("RAFTLOG_CLUSTER_SECRETFILE", "RAFTLOG__CLUSTER__SECRETFILE")]
    [InlineData("RAFTLOG_LISTENERS_0_PORT", "RAFTLOG__LISTENERS__0__PORT")]
    [InlineData("RAFTLOG_CLUSTER_SEEDS", "RAFTLOG__CLUSTER__SEEDS")]
    [InlineData("RAFTLOG_CLUSTER_SEEDS_12_ADDRESS", "RAFTLOG__CLUSTER__SEEDS__12__ADDRESS")]
    [InlineData("RAFTLOG_AUTO_CREATE_TOPICS", "RAFTLOG__AUTOCREATETOPICS")]
    [InlineData("RAFTLOG_TOPICDEFAULTS_RETENTION_MS", "RAFTLOG__TOPICDEFAULTS__RETENTION_MS")]
    [InlineData("RAFTLOG_GROUPS_GROUP_MAX_SIZE", "RAFTLOG__GROUPS__GROUP_MAX_SIZE")]
    public void Variable_with_other_separators_gets_a_name_suggestion(string written, string meant)
    {
        var configuration = Load.All("node: { id: 4 }", new() { [written] = "1" }, rules: new KafkaConfigRules());

        Assert.Equal(
            [$"{written}: is not recognized; did you mean {meant}? Separate the parts with two underscores"],
            configuration.Lines()
        );
    }

    [Fact]
    public void Unrelated_variables_with_the_same_prefix_are_ignored()
    {
        var environment = new Dictionary<string, string>
        {
            // A script's own variables, which it passes on to the broker.
            ["RAFTLOG_NODE_ID"] = "7",
            ["RAFTLOG__NODE__ID"] = "7",
            ["RAFTLOG_NODE_RACK"] = "a",

            // A script's own variables, which it wrote into the file.
            ["RAFTLOG_CLUSTER_NAME"] = "blue",
            ["RAFTLOG_LISTENERS_0_PORT"] = "9000",

            // Kubernetes sets these for services named raftlog and raftlog-admin.
            ["RAFTLOG_SERVICE_HOST"] = "10.0.0.1",
            ["RAFTLOG_PORT"] = "tcp://10.0.0.1:9092",
            ["RAFTLOG_ADMIN_PORT"] = "tcp://10.0.0.1:9644",
            ["RAFTLOG_ADMIN_PORT_9644_TCP_PORT"] = "9644",
            ["RAFTLOG_HOME"] = "/opt/raftlog",
        };

        const string Yaml = "cluster: { name: blue }\nlisteners: [{ port: 9000 }]\n";
        Assert.Empty(Load.All(Yaml, environment, ["node.rack=a"], new KafkaConfigRules()).Lines());
    }

    [Theory]
    [InlineData("node:\n  id: 1\n  rack: [a\nadmin: {}\n")]
    [InlineData("node:\n  id: 'a\n")]
    [InlineData("node:\n\tid: 1\n")]
    [InlineData("node: {}\n  id: 1\n")]
    [InlineData("node: *nowhere\n")]
    public void Syntax_error_has_a_position_and_does_not_hide_the_other_sources(string yaml)
    {
        var lines = Load.All(yaml, [], ["node.id=x"]).Lines();

        Assert.Equal(2, lines.Length);
        Assert.Matches(@"^broker\.yaml:\d+:\d+: not valid YAML.+", lines[0]);
        Assert.Equal("--set node.id=x: 'x' is not a whole number, at least 0", lines[1]);
    }

    [Fact]
    public void No_text_makes_the_reader_throw()
    {
        // Built from YAML syntax and real key names, so that many inputs get past the scanner.
        string[] pieces =
        [
            "node",
            "id",
            "listeners",
            "port",
            "topicDefaults",
            ":",
            ": ",
            "- ",
            "\n",
            "\n  ",
            "[",
            "]",
            "{",
            "}",
            ",",
            "'",
            "\"",
            "#",
            "&a ",
            "*a",
            "!",
            "|",
            ">",
            "?",
            "%",
            "---",
            "\t",
            "1",
            "x",
            "\0",
            "ü",
        ];
        Gen.Int[0, pieces.Length - 1]
            .Array[0, 30]
            .ForAll(
                indexes =>
                    Load.Yaml(string.Concat(indexes.Select(i => pieces[i]))).Errors.All(e => e.Problem.Length > 0),
                runs: 2000
            );
    }

    [Fact]
    public void Excessive_nesting_is_an_error_and_not_a_stack_overflow()
    {
        var lines = Load.Yaml(string.Concat(Enumerable.Repeat("[", 100_000))).Lines();

        Assert.Contains("not valid YAML", Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_file_that_was_named_is_an_error()
    {
        var path = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString("n"), "broker.yaml");

        var configuration = BrokerConfiguration.Load(path, [], []);

        Assert.Equal([$"{path}: no such file"], configuration.Lines());
    }

    [Fact]
    public void Topic_defaults_are_validated_by_the_broker_rules()
    {
        var configuration = Load.All(
            "topicDefaults:\n  retention.mss: 1\n  cleanup.policy: shred\n  retention.ms: 7d\n",
            [],
            rules: new TwoConfigs()
        );

        Assert.Equal(
            [
                "broker.yaml:2:3: topicDefaults.retention.mss: unknown topic config; did you mean 'retention.ms'?",
                "broker.yaml:3:3: topicDefaults.cleanup.policy: 'shred' is neither delete nor compact",
            ],
            configuration.Lines()
        );
        Assert.Equal("604800000", configuration.Options.TopicDefaults["retention.ms"]);
    }

    [Fact]
    public void Out_of_range_Kafka_config_values_are_rejected_with_their_bounds()
    {
        var configuration = Load.All(
            "topicDefaults:\n  segment.bytes: 100GiB\n  retention.ms: 7 days\n  num.partitions: -4\n",
            [],
            rules: new KafkaConfigRules()
        );

        Assert.Collection(
            configuration.Lines(),
            static line =>
                Assert.Matches(
                    @"^broker\.yaml:2:3: topicDefaults\.segment\.bytes: .*107374182400.* \(a whole number from \d+ to 2147483647; units: B, KiB, MiB, GiB, TiB\)$",
                    line
                ),
            static line =>
                Assert.Matches(
                    @"^broker\.yaml:3:3: topicDefaults\.retention\.ms: .*7 days.* \(a whole number from -1 to \d+; units: ms, s, m, h, d\)$",
                    line
                ),
            static line =>
                Assert.Matches(
                    @"^broker\.yaml:4:3: topicDefaults\.num\.partitions: .*-4.* \(a whole number from 1 to 2147483647\)$",
                    line
                )
        );
    }

    [Theory]
    [InlineData("log.retention.ms: 5000", "retention.ms: 5000")]
    [InlineData("log.retention.hours: 168", "retention.ms: 168h")]
    [InlineData("log.retention.hours: -1", "retention.ms: -1")]
    [InlineData("message.max.bytes: 4096", "max.message.bytes: 4096")]
    public void Kafkas_broker_name_of_a_topic_default_is_translated(string given, string advised) =>
        Assert.EndsWith(
            $"write '{advised}' under 'topicDefaults'",
            Assert.Single(Load.All($"topicDefaults:\n  {given}\n", [], [], new KafkaConfigRules()).Lines()),
            StringComparison.Ordinal
        );

    [Fact]
    public void Misplaced_coordinator_configs_point_to_their_own_section()
    {
        var configuration = Load.All(
            "topicDefaults:\n  group.max.size: 5\n  retention.ms: 1d\ngroups:\n  group.max.size: 5\n  group.max.sise: 5\n  retention.ms: 7d\n  session: [1]\n",
            new() { ["RAFTLOG__GROUPS__GROUP_INITIAL_REBALANCE_DELAY_MS"] = "2s" },
            ["groups.offsets.topic.segment.bytes=1MiB"],
            new KafkaConfigRules()
        );

        Assert.Equal(
            [
                "broker.yaml:2:3: topicDefaults.group.max.size: is not a topic config; it belongs under 'groups'",
                "broker.yaml:6:3: groups.group.max.sise: unknown group coordinator config; did you mean 'group.max.size'?",
                "broker.yaml:7:3: groups.retention.ms: is not a group coordinator config; it belongs under 'topicDefaults'",
                "broker.yaml:8:3: groups.session: expected a value, found a list; join its items with commas",
            ],
            configuration.Lines()
        );
        Assert.Equal(
            [
                ("group.initial.rebalance.delay.ms", "2000"),
                ("group.max.size", "5"),
                ("offsets.topic.segment.bytes", "1048576"),
            ],
            configuration.Options.Groups.Select(static p => (p.Key, p.Value)).Order()
        );
    }

    [Fact]
    public void Configs_of_transactions_have_a_section_of_their_own_too()
    {
        var configuration = Load.All(
            "groups:\n  transaction.max.timeout.ms: 5\n",
            new() { ["RAFTLOG__TRANSACTIONS__TRANSACTION_MAX_TIMEOUT_MS"] = "1h" },
            rules: new KafkaConfigRules()
        );

        Assert.Equal(
            [
                "broker.yaml:2:3: groups.transaction.max.timeout.ms: is not a group coordinator config; it belongs under 'transactions'",
            ],
            configuration.Lines()
        );
        Assert.Equal("3600000", configuration.Options.Transactions["transaction.max.timeout.ms"]);
    }

    [Fact]
    public void Coordinator_configs_are_validated_as_in_Kafka()
    {
        var configuration = Load.All(
            "groups:\n  offsets.topic.num.partitions: 0\n  group.max.size: many\n",
            [],
            rules: new KafkaConfigRules()
        );

        Assert.Equal(2, configuration.Lines().Length);
        Assert.All(configuration.Lines(), static line => Assert.Contains(": groups.", line, StringComparison.Ordinal));
        Assert.Empty(configuration.Options.Groups);
    }

    [Fact]
    public void Options_built_in_code_have_the_same_bounds()
    {
        var options = new BrokerOptions
        {
            Node = { Id = -3 },
            Listeners = [new() { Port = 70000 }, new() { Name = "b", Address = "::" }],
        };

        var lines = BrokerOptionsChecks.Of(options).Select(e => e.ToString());

        Assert.Equal(
            [
                "node.id: must be at least 0, is -3",
                "listeners.0.port: must be between 0 and 65535, is 70000",
                "listeners.1.advertised: is required when the address is ::, which clients cannot connect to",
            ],
            lines
        );
        Assert.Empty(BrokerOptionsChecks.Of(new BrokerOptions()));
    }

    [Fact]
    public void An_unprotected_remote_listener_causes_a_warning()
    {
        var options = Load.Set(
            "listeners.0.address=0.0.0.0",
            "listeners.0.advertised=h:1",
            "node.dataDir=:memory:"
        ).Options;

        Assert.Equal(
            [
                "listener 'external' on 0.0.0.0 has no authentication: any client that reaches it can read, write and delete everything",
                "node.dataDir is :memory:: all data is lost when this process exits",
            ],
            BrokerOptionsChecks.WarningsOf(options)
        );
        Assert.Empty(BrokerOptionsChecks.WarningsOf(new BrokerOptions()));
    }

    private sealed class TwoConfigs : IKafkaConfigRules
    {
        public IReadOnlyCollection<string> TopicNames => ["retention.ms", "cleanup.policy"];

        public IReadOnlyCollection<string> GroupNames => [];

        public IReadOnlyCollection<string> TransactionNames => [];

        public string? ProblemWith(string name, string value) =>
            name == "cleanup.policy" && value is not ("delete" or "compact")
                ? $"'{value}' is neither delete nor compact"
                : null;
    }

    [Fact]
    public void Advice_for_an_unused_tls_section_keeps_sasl_on() =>
        Assert.Contains(Load.Set("listeners.0.security=saslPlaintext", "listeners.0.tls.key=a").Lines(), static line =>
            line.EndsWith("set that to saslTls, or remove this key", StringComparison.Ordinal)
        );
}
