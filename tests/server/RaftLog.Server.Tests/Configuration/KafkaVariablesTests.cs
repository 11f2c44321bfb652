using System.Net;
using System.Text.Json;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Environment variables from Compose files for the Apache, Confluent and Bitnami images.</summary>
public class KafkaVariablesTests
{
    private const string On = "RAFTLOG_KAFKA_VARIABLES=true";
    private const string Voters = "KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093";

    [Theory]
    [InlineData("")]
    [InlineData("RAFTLOG_KAFKA_VARIABLES=false")]
    public void Kafka_variables_are_ignored_unless_enabled(string word)
    {
        var read = Parse(
            $"{word} KAFKA_HOME=/opt/kafka KAFKA_PORT=tcp://10.0.0.1:9092 KAFKA_NODE_ID=7 KAFKA_LISTENERS=nonsense CLUSTER_ID=prod"
        );

        Assert.Empty(read.Lines());
        Assert.Empty(read.Warnings);
        Assert.Equal(JsonSerializer.Serialize(new BrokerOptions()), JsonSerializer.Serialize(read.Options));
    }

    [Fact]
    public void One_node_of_Apache()
    {
        var read = Valid(
            """
            KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
            KAFKA_LISTENERS=CONTROLLER://:29093,PLAINTEXT_HOST://:9092,PLAINTEXT://:19092
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT_HOST://localhost:9092,PLAINTEXT://broker:19092
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
            KAFKA_CONTROLLER_QUORUM_VOTERS=1@broker:29093 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT
            KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
            KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1 KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR=1 KAFKA_LOG_DIRS=/tmp/kraft-combined-logs
            """
        );

        Assert.Equal(["PLAINTEXT_HOST :::9092 localhost:9092", "PLAINTEXT :::19092 broker:19092"], Listeners(read));
        Assert.True(PeerListener.IsStandalone(read.Options));
        Assert.Equal(
            ("/tmp/kraft-combined-logs", "4L6g3nShT-eMCtK--X86sw"),
            (read.Options.Node.DataDir, read.Options.Cluster.Id)
        );
        Assert.Equal("0", read.Options.Groups["group.initial.rebalance.delay.ms"]);
        Assert.Equal("1", read.Options.Transactions["transaction.state.log.replication.factor"]);
        Assert.Equal(
            ["these variables are ignored: KAFKA_INTER_BROKER_LISTENER_NAME, KAFKA_TRANSACTION_STATE_LOG_MIN_ISR"],
            read.Warnings
        );
    }

    [Fact]
    public void Three_nodes_of_Apache()
    {
        var read = Valid(
            $"""
            KAFKA_NODE_ID=2 KAFKA_PROCESS_ROLES=broker,controller {Voters} KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
            KAFKA_LISTENERS=PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka-2:19092,PLAINTEXT_HOST://localhost:39092
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
            """
        );

        Assert.Equal(["PLAINTEXT :::19092 kafka-2:19092", "PLAINTEXT_HOST :::9092 localhost:39092"], Listeners(read));
        Assert.Equal([1, 2, 3], read.Options.Cluster.Seeds.Select(static seed => seed.Id));
        Assert.Equal(":::9093 kafka-2", Peers(read));
        Assert.Empty(read.Warnings);
    }

    [Fact]
    public void One_node_of_Confluent_with_ZooKeeper_listens_on_what_it_advertises()
    {
        var read = Valid(
            """
            KAFKA_BROKER_ID=5 KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_JMX_PORT=9101
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
            """
        );

        Assert.Equal(5, read.Options.Node.Id);
        Assert.Equal(["PLAINTEXT :::29092 broker:29092", "PLAINTEXT_HOST :::9092 localhost:9092"], Listeners(read));
        Assert.StartsWith(
            "KAFKA_ZOOKEEPER_CONNECT: this broker is standalone",
            read.Warnings[0],
            StringComparison.Ordinal
        );
        Assert.Equal("these variables are ignored: KAFKA_JMX_PORT", read.Warnings[1]);
    }

    [Fact]
    public void Three_nodes_of_Confluent_listen_at_their_names()
    {
        var read = Valid(
            $"""
            KAFKA_NODE_ID=3 KAFKA_PROCESS_ROLES=broker,controller {Voters} CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk
            KAFKA_LISTENERS=PLAINTEXT://kafka-3:29092,CONTROLLER://kafka-3:9093,PLAINTEXT_HOST://0.0.0.0:9092
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka-3:29092,PLAINTEXT_HOST://localhost:9094
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
            KAFKA_DEFAULT_REPLICATION_FACTOR=3 KAFKA_MIN_INSYNC_REPLICAS=2
            """
        );

        Assert.Equal(["PLAINTEXT :::29092 kafka-3:29092", "PLAINTEXT_HOST :::9092 localhost:9094"], Listeners(read));
        Assert.Equal(":::9093 kafka-3", Peers(read));
        Assert.Equal("MkU3OEVBNTcwNTJENDM2Qg", read.Options.Cluster.Id);
        Assert.Equal(
            ("3", "2"),
            (
                read.Options.TopicDefaults["default.replication.factor"],
                read.Options.TopicDefaults["min.insync.replicas"]
            )
        );
        Assert.Contains(read.Warnings, static warning =>
            warning.StartsWith("KAFKA_LISTENERS: PLAINTEXT listens on all interfaces", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("0@kafka-0:9093", true)]
    [InlineData("0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093", false)]
    public void Nodes_of_Bitnami_are_advertised_by_the_name_of_their_machine(string voters, bool isAlone)
    {
        var read = Valid(
            $"""
            KAFKA_CFG_NODE_ID=0 KAFKA_CFG_PROCESS_ROLES=controller,broker KAFKA_CFG_CONTROLLER_QUORUM_VOTERS={voters}
            KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv KAFKA_ENABLE_KRAFT=yes ALLOW_PLAINTEXT_LISTENER=yes KAFKA_NODE_ID=9
            KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092
            KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
            KAFKA_CFG_AUTO_CREATE_TOPICS_ENABLE=false KAFKA_CFG_NUM_PARTITIONS=
            """
        );

        Assert.Equal([$"PLAINTEXT :::9092 {Dns.GetHostName()}:9092"], Listeners(read));
        Assert.Equal(
            (0, isAlone, false),
            (read.Options.Node.Id, PeerListener.IsStandalone(read.Options), read.Options.AutoCreateTopics)
        );
        Assert.Equal("abcdefghijklmnopqrstug", read.Options.Cluster.Id);
        Assert.Equal(["these variables are ignored: KAFKA_ENABLE_KRAFT, KAFKA_NODE_ID"], read.Warnings);
    }

    [Theory]
    [InlineData("KAFKA_LOG_RETENTION_HOURS=2", "retention.ms", "7200000")]
    [InlineData("KAFKA_LOG_RETENTION_HOURS=-1", "retention.ms", "-1")]
    [InlineData("KAFKA_LOG_RETENTION_HOURS=2 KAFKA_LOG_RETENTION_MS=5000", "retention.ms", "5000")]
    [InlineData("KAFKA_MESSAGE_MAX_BYTES=2000000", "max.message.bytes", "2000000")]
    [InlineData("KAFKA_LOG_CLEANUP_POLICY=compact", "cleanup.policy", "compact")]
    [InlineData("KAFKA_NUM_PARTITIONS=6", "num.partitions", "6")]
    public void Topic_defaults_use_the_names_and_units_of_broker_configs(
        string variables,
        string config,
        string value
    ) => Assert.Equal(KeyValuePair.Create(config, value), Assert.Single(Valid(variables).Options.TopicDefaults));

    [Fact]
    public void Kafka_variables_override_the_file_but_not_RaftLog_variables_or_the_command_line()
    {
        var read = Parse(
            $"{On} KAFKA_NODE_ID=2 KAFKA_BROKER_RACK=kafka KAFKA_LOG_DIRS=/kafka KAFKA_LISTENERS=PLAINTEXT://[::1]:1 RAFTLOG__NODE__RACK=own RAFTLOG__LISTENERS__0__PORT=2",
            "node: { id: 1, rack: file, dataDir: file }\nlisteners: [{ name: a, port: 3 }, { name: b, port: 4 }]",
            "node.dataDir=set"
        );

        Assert.Empty(read.Lines());
        Assert.Equal((2, "own", "set"), (read.Options.Node.Id, read.Options.Node.Rack, read.Options.Node.DataDir));
        Assert.Equal(["PLAINTEXT ::1:2 [::1]:1"], Listeners(read));
    }

    [Fact]
    public void Security_settings_are_carried_over_and_no_password_is_printed()
    {
        var read = Valid(
            """
            KAFKA_LISTENERS=MY_APPS://localhost:9092 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=my_apps:sasl_plaintext
            KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256 KAFKA_LISTENER_NAME_MY__APPS_SASL_ENABLED_MECHANISMS=PLAIN
            KAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer KAFKA_SUPER_USERS=User:admin;User:CN=ops,O=Acme
            KAFKA_SSL_KEYSTORE_PASSWORD=hunter2
            """
        );

        Assert.Equal(
            (ListenerSecurity.SaslPlaintext, AuthorizerKind.Acl),
            (read.Options.Listeners[0].Security, read.Options.Security.Authorizer)
        );
        Assert.Equal([ListenerSaslMechanism.Plain], read.Options.Listeners[0].Sasl.Mechanisms);
        Assert.Equal(["User:admin", "User:CN=ops,O=Acme"], read.Options.Security.SuperUsers);
        Assert.Equal(
            ["these variables are ignored: KAFKA_SASL_ENABLED_MECHANISMS, KAFKA_SSL_KEYSTORE_PASSWORD"],
            read.Warnings
        );
    }

    [Fact]
    public async Task Topic_deletion_can_be_disabled()
    {
        var options = Valid(
            "KAFKA_DELETE_TOPIC_ENABLE=false KAFKA_LOG_DIRS=:memory: RAFTLOG__LISTENERS__0__PORT=0 RAFTLOG__ADMIN__PORT=0"
        ).Options;
        await using var broker = await BrokerServer.StartAsync(
            options,
            cancellationToken: TestContext.Current.CancellationToken
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("ledger");

        var response = await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "ledger" }], TimeoutMs = 20_000 },
            6
        );

        Assert.Equal(ErrorCode.TopicDeletionDisabled, Assert.Single(response.Responses).ErrorCode);
    }

    [Theory]
    [InlineData(
        "KAFKA_AUTHORIZER_CLASS_NAME=org.acme.Ranger KAFKA_SUPER_USERS=ANONYMOUS",
        "org.acme.Ranger are not enforced"
    )]
    [InlineData("KAFKA_LISTENERS=SASL_PLAINTEXT://127.0.0.1:9092", "does not offer GSSAPI")]
    public void Security_that_differs_from_Kafka_causes_a_warning(string variables, string expected) =>
        Assert.Contains(expected, Assert.Single(Valid(variables).Warnings), StringComparison.Ordinal);

    [Fact]
    public async Task An_authorizer_that_allows_everyone_needs_no_super_user()
    {
        var options = Valid(
            """
            KAFKA_AUTHORIZER_CLASS_NAME=any KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true
            KAFKA_LOG_DIRS=:memory: RAFTLOG__LISTENERS__0__PORT=0 RAFTLOG__ADMIN__PORT=0
            """
        ).Options;
        await using var broker = await BrokerServer.StartAsync(
            options,
            cancellationToken: TestContext.Current.CancellationToken
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("open");

        var response = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = null },
            9
        );

        Assert.Equal("open", Assert.Single(response.Topics).Name);
        Assert.Contains(BrokerOptionsChecks.WarningsOf(options), static warning =>
            warning.StartsWith("security.allowEveryoneIfNoAcl is true", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("SSL", TlsClientAuth.Require)]
    [InlineData("SASL_SSL", TlsClientAuth.None)]
    public void Client_certificates_are_requested_as_in_Kafka(string protocol, TlsClientAuth asked) =>
        Assert.Equal(
            asked,
            Parse($"{On} KAFKA_LISTENERS={protocol}://localhost:9092 KAFKA_SSL_CLIENT_AUTH=required")
                .Options.Listeners[0]
                .Tls.ClientAuth
        );

    [Fact]
    public void TLS_and_SASL_restrictions_are_applied_to_their_listeners()
    {
        var read = Parse(
            $"""
            {On} KAFKA_LISTENERS=SSL://localhost:1,SASL_SSL://localhost:2 KAFKA_SSL_CLIENT_AUTH=required KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:a/b/
            KAFKA_SSL_ENABLED_PROTOCOLS=TLSv1.3 KAFKA_LISTENER_NAME_SSL_SSL_ENABLED_PROTOCOLS=TLSv1.3,TLSv1.2 KAFKA_CONNECTIONS_MAX_REAUTH_MS=60000
            """
        );

        Assert.Equal(
            [(TlsVersion.Tls12, "RULE:a/b/", null), (TlsVersion.Tls13, null, TimeSpan.FromMinutes(1))],
            read.Options.Listeners.Select(static listener =>
                (listener.Tls.MinVersion, listener.Tls.PrincipalRules, listener.Sasl.SessionLifetime)
            )
        );
    }

    [Theory]
    [InlineData("KAFKA_SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES=RULE:[2:$1-$2]", true)]
    [InlineData("KAFKA_SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES=DEFAULT", false)]
    [InlineData("KAFKA_SASL_KERBEROS_SERVICE_NAME=broker", true)]
    [InlineData("KAFKA_SASL_KERBEROS_SERVICE_NAME=kafka", false)]
    [InlineData("KAFKA_LISTENER_NAME_A_GSSAPI_CONNECTIONS_MAX_REAUTH_MS=3000", true)]
    [InlineData("KAFKA_SASL_OAUTHBEARER_SUB_CLAIM_NAME=azp", true)]
    [InlineData("KAFKA_SASL_OAUTHBEARER_SUB_CLAIM_NAME=sub", false)]
    [InlineData("KAFKA_LISTENER_NAME_A_OAUTHBEARER_SASL_OAUTHBEARER_EXPECTED_ISSUER=https://b.test", true)]
    [InlineData("KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIENCE=other", true)]
    [InlineData("KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIENCE=other,kafka", false)]
    public void A_SASL_variable_that_the_listener_contradicts_prevents_startup(string variable, bool isError) =>
        Assert.Equal(
            isError,
            Parse(
                    $"{On} {variable}",
                    "listeners: [{ name: a, security: saslPlaintext, sasl: { mechanisms: [GSSAPI, OAUTHBEARER], kerberos: { keytab: k }, oauth: { issuer: 'https://a.test', audience: kafka } } }]"
                )
                .Lines()
                .Any(static line => line.Contains("that this broker cannot apply", StringComparison.Ordinal))
        );

    [Theory]
    [InlineData("KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME=a.B", "plaintext", true)]
    [InlineData("KAFKA_CFG_MAX_CONNECTION_CREATION_RATE=5", "plaintext", true)]
    [InlineData("KAFKA_LISTENER_NAME_EXTERNAL_MAX_CONNECTIONS=5", "plaintext", true)]
    [InlineData("KAFKA_PRINCIPAL_BUILDER_CLASS=a.B", "plaintext", true)]
    [InlineData("KAFKA_PRINCIPAL_BUILDER_CLASS=a.DefaultKafkaPrincipalBuilder", "plaintext", false)]
    [InlineData("KAFKA_SSL_CIPHER_SUITES=TLS_AES_256_GCM_SHA384", "tls", true)]
    [InlineData("KAFKA_SSL_CIPHER_SUITES=TLS_AES_256_GCM_SHA384", "plaintext", false)]
    [InlineData("KAFKA_SSL_ENABLED_PROTOCOLS=TLSv1.3", "tls", true)]
    [InlineData("KAFKA_SSL_ENABLED_PROTOCOLS=TLSv1.2,TLSv1.3", "tls", false)]
    [InlineData("KAFKA_SSL_CLIENT_AUTH=required", "tls", true)]
    [InlineData("KAFKA_TLS_CLIENT_AUTH=required", "tls", true)]
    [InlineData("KAFKA_TLS_EXTERNAL_CLIENT_AUTH=required", "tls", true)]
    [InlineData("KAFKA_TLS_CLIENT_AUTH=none", "tls", false)]
    [InlineData("KAFKA_SSL_CLIENT_AUTH=required", "saslTls", false)]
    [InlineData("KAFKA_CONNECTIONS_MAX_REAUTH_MS=60000", "saslPlaintext", true)]
    [InlineData("KAFKA_CONNECTIONS_MAX_REAUTH_MS=0", "saslPlaintext", false)]
    public void An_unsupported_security_setting_prevents_startup(string variable, string security, bool isError)
    {
        var lines = Parse($"{On} {variable}", $"listeners: [{{ name: external, security: {security} }}]").Lines();

        Assert.Equal(
            isError,
            lines.Any(line =>
                line.StartsWith($"{variable.Split('=')[0]}: is a security setting or limit", StringComparison.Ordinal)
            )
        );
    }

    [Theory]
    [InlineData("RAFTLOG_KAFKA_VARIABLES=yes", "RAFTLOG_KAFKA_VARIABLES: 'yes' is not true or false")]
    [InlineData("KAFKA_NODE_ID=one", "KAFKA_NODE_ID: node.id: 'one' is not a whole number")]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=0", "KAFKA_CFG_NUM_PARTITIONS: topicDefaults.num.partitions: ")]
    [InlineData(
        "KAFKA_LOG_RETENTION_HOURS=7d",
        "KAFKA_LOG_RETENTION_HOURS: topicDefaults.retention.ms: '7d' is not a whole number"
    )]
    [InlineData("KAFKA_LOG_DIRS=/a,/b", "KAFKA_LOG_DIRS: node.dataDir: multiple log directories are not supported")]
    [InlineData("KAFKA_LISTENERS=localhost:9092", "KAFKA_LISTENERS: 'localhost:9092' is not NAME://host:port")]
    [InlineData("KAFKA_LISTENERS=PLAINTEXT://:99999", "KAFKA_LISTENERS: 'PLAINTEXT://:99999' is not NAME://host:port")]
    [InlineData("KAFKA_LISTENERS=OUTSIDE://localhost:9092", "KAFKA_LISTENERS: the protocol of OUTSIDE must be")]
    [InlineData("KAFKA_LISTENERS=SSL://localhost:9092", "KAFKA_LISTENERS: listeners.0.tls.certificate: is required")]
    [InlineData(
        "KAFKA_LISTENERS=PLAINTEXT://localhost:1 KAFKA_ADVERTISED_LISTENERS=OTHER://a:1",
        "KAFKA_ADVERTISED_LISTENERS: OTHER is not one of the listeners in KAFKA_LISTENERS"
    )]
    [InlineData(
        "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://0.0.0.0:9092",
        "KAFKA_ADVERTISED_LISTENERS: listeners.0.advertised: must be an address that clients can connect to"
    )]
    [InlineData(
        "KAFKA_CONTROLLER_QUORUM_VOTERS=kafka:9093",
        "KAFKA_CONTROLLER_QUORUM_VOTERS: cluster.seeds: 'kafka:9093' is not id@host:port"
    )]
    [InlineData(
        "KAFKA_PROCESS_ROLES=controller",
        "KAFKA_PROCESS_ROLES: is 'controller', but every RaftLog node has both roles"
    )]
    [InlineData(
        "KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3",
        "KAFKA_ZOOKEEPER_CONNECT: brokers discover each other only through KAFKA_CONTROLLER_QUORUM_VOTERS"
    )]
    [InlineData(
        "KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_BROKER_ID=2",
        "KAFKA_ZOOKEEPER_CONNECT: brokers discover each other only through KAFKA_CONTROLLER_QUORUM_VOTERS"
    )]
    [InlineData(
        $"{Voters} KAFKA_LISTENERS=CONTROLLER://:9093 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SSL",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: secures the controller listener"
    )]
    public void An_error_names_the_variable(string variables, string begin) =>
        Assert.StartsWith(begin, Assert.Single(Parse($"{variables} {On}").Lines()), StringComparison.Ordinal);

    [Theory]
    [InlineData("KAFKA_CONNECTIONS_MAX_IDLE_MS=-1", "network.idleTimeout is 86400000")]
    [InlineData("KAFKA_CONNECTIONS_MAX_IDLE_MS=9223372036854775807", "network.idleTimeout is 86400000")]
    [InlineData("KAFKA_SOCKET_REQUEST_MAX_BYTES=2147483647", "network.requestBytesMax is 1073741824")]
    [InlineData("KAFKA_MAX_CONNECTIONS=0", "network.connectionsMax is 1")]
    [InlineData("KAFKA_LOG_RETENTION_MS=-2", "topicDefaults.retention.ms is -1")]
    [InlineData("KAFKA_LOG_FLUSH_INTERVAL_MS=-1", "topicDefaults.flush.ms is 0")]
    [InlineData("KAFKA_OFFSETS_TOPIC_SEGMENT_BYTES=1", "groups.offsets.topic.segment.bytes is 1024")]
    [InlineData("KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE=TRUE", "unclean.leader.election.enable is false")]
    [InlineData("KAFKA_GROUP_CONSUMER_ASSIGNORS=org.apache.kafka.coordinator.group.assignor.RangeAssignor", "is range")]
    [InlineData("KAFKA_BROKER_ID=-1", "ignored: KAFKA_BROKER_ID")]
    [InlineData("KAFKA_MAX_CONNECTION_CREATION_RATE=2147483647", "ignored: KAFKA_MAX_CONNECTION_CREATION_RATE")]
    public void A_value_that_only_Kafka_supports_is_replaced_with_a_warning(string variable, string warning) =>
        Assert.EndsWith(warning, Assert.Single(Valid(variable).Warnings), StringComparison.Ordinal);

    [Fact]
    public void A_large_request_limit_raises_the_request_memory_unless_that_is_set()
    {
        const string Large = "KAFKA_SOCKET_REQUEST_MAX_BYTES=314572800";

        Assert.Equal(314_572_800, Valid(Large).Options.Network.RequestMemoryMax);
        Assert.Single(Parse($"{On} {Large}", "network: { requestMemoryMax: 200MiB }").Errors);
    }

    private static BrokerConfiguration Valid(string variables)
    {
        var read = Parse($"{On} {variables}");
        Assert.Empty(read.Lines());
        return read;
    }

    /// <summary>If a variable occurs twice, the first value wins.</summary>
    private static BrokerConfiguration Parse(string variables, string yaml = "", params string[] settings)
    {
        var pairs = variables
            .Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(static pair => pair.Split('=', 2))
            .DistinctBy(static pair => pair[0]);
        return Load.All(
            yaml,
            pairs.ToDictionary(static pair => pair[0], static pair => pair[1]),
            settings,
            new KafkaConfigRules()
        );
    }

    private static IEnumerable<string> Listeners(BrokerConfiguration read) =>
        read.Options.Listeners.Select(static l => $"{l.Name} {l.Address}:{l.Port} {l.Advertised}");

    private static string Peers(BrokerConfiguration read) =>
        $"{PeerListener.AddressOf(read.Options)}:{PeerListener.PortOf(read.Options)} {PeerListener.AdvertisedOf(read.Options, boundPort: 0).Host}";
}
