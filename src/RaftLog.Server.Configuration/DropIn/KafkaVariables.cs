using System.Globalization;
using RaftLog.Configs;
using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// A configuration source for the environment variables of the Apache, Confluent and Bitnami Kafka images. It overrides
/// the file, and is overridden by RaftLog's own variables.
/// </summary>
/// <remarks>
/// Many machines have unrelated <c>KAFKA_</c> variables, so they are read only if <see cref="Switch"/> is true. Unused
/// variables are reported by name only, because some hold passwords.
/// </remarks>
internal sealed class KafkaVariables
{
    /// <summary>The variable that switches this source on.</summary>
    internal const string Switch = "RAFTLOG_KAFKA_VARIABLES";

    private const string Voters = "KAFKA_CONTROLLER_QUORUM_VOTERS";

    /// <summary>
    /// Keys that take a Kafka config's value unchanged. If several of a key's configs are set, the first wins.
    /// </summary>
    internal static readonly (string Key, string[] Configs)[] DirectMappings =
    [
        ("node.id", [BrokerConfigs.NodeId, BrokerConfigs.BrokerId]),
        ("node.rack", [BrokerConfigs.BrokerRack]),
        ("cluster.seeds", ["controller.quorum.voters"]),
        ("autoCreateTopics", [BrokerConfigs.AutoCreateTopicsEnable]),
        ("deleteTopics", [BrokerConfigs.DeleteTopicEnable]),
        ("network.fetchBytesMax", [BrokerConfigs.FetchMaxBytes]),
        ("network.requestBytesMax", [BrokerConfigs.SocketRequestMaxBytes]),
        ("network.connectionsMax", [BrokerConfigs.MaxConnections]),
        ("network.connectionsPerIpMax", [BrokerConfigs.MaxConnectionsPerIp]),
        ("network.idleTimeout", [BrokerConfigs.ConnectionsMaxIdleMs]),
    ];

    private static readonly string[] AclAuthorizers =
    [
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "kafka.security.authorizer.AclAuthorizer",
        "kafka.security.auth.SimpleAclAuthorizer",
    ];

    private readonly KafkaEnvironment _environment;
    private readonly Overrides _overrides;
    private readonly ConfigErrors _errors;
    private readonly KafkaListeners _listeners;
    private readonly List<string> _warnings = [];

    private KafkaVariables(
        KafkaEnvironment environment,
        IReadOnlyList<ConfigKey> keys,
        ConfigNode tree,
        ConfigErrors errors
    )
    {
        _environment = environment;
        _overrides = new Overrides(keys, tree, errors);
        _errors = errors;
        _listeners = new KafkaListeners(environment, _overrides, tree, errors, _warnings);
    }

    /// <summary>Applies the variables as overrides to <paramref name="tree"/>.</summary>
    /// <returns>Null if this source is disabled.</returns>
    internal static KafkaVariables? Apply(
        IReadOnlyList<KeyValuePair<string, string>> variables,
        IReadOnlyList<ConfigKey> keys,
        ConfigNode tree,
        ConfigErrors errors
    )
    {
        if (!IsSwitchedOn(variables, errors))
            return null;
        var source = new KafkaVariables(new KafkaEnvironment(variables), keys, tree, errors);
        source._listeners.Apply();
        source.IgnoreGeneratedBrokerId();
        foreach (var (key, configs) in DirectMappings)
            source.Set(key, configs);
        foreach (var section in keys.OfType<KafkaConfigsKey>())
            source.ApplyConfigs(section);
        source.ApplyDataDir();
        source.ApplyClusterId();
        source.ApplyRoles();
        source.ApplyAuthorization();
        return source;
    }

    /// <summary>
    /// Reports requirements in the variables that the final options do not meet. Call this after all sources are read.
    /// </summary>
    /// <returns>The warnings.</returns>
    internal IReadOnlyList<string> Validate(BrokerOptions options)
    {
        if (options.Cluster.Seeds.Count == 0 && _errors.IsValid("cluster.seeds"))
            ValidateStandalone(options);
        if (
            _listeners.SecuredControllerOrigin is { } origin
            && !PeerListener.IsStandalone(options)
            && options.Cluster.SecretFile is null
            && !options.Cluster.Listener.Tls.IsOn
        )
            _errors.Add(
                origin,
                "",
                "secures the controller listener; RaftLog needs cluster.listener.tls or cluster.secretFile for that: set one"
            );
        WarnOfDefaultMechanisms(options);
        KafkaProtections.AddErrors(_environment, options, _errors);
        if (_environment.Unused.Count > 0)
            _warnings.Add($"these variables are ignored: {string.Join(", ", _environment.Unused)}");
        return _warnings;
    }

    /// <summary>
    /// Makes room for the largest request, because Kafka's images have no variable for the request memory.
    /// </summary>
    internal void RaiseRequestMemory(NetworkOptions network)
    {
        if (_errors.ExactOriginOf("network.requestMemoryMax") is null)
            network.RequestMemoryMax = Math.Max(network.RequestMemoryMax, network.RequestBytesMax);
    }

    private void WarnOfDefaultMechanisms(BrokerOptions options)
    {
        foreach (var (index, listener) in options.Listeners.Index())
        {
            if (listener.Security.UsesSasl() && _errors.ExactOriginOf($"listeners.{index}.sasl.mechanisms") is null)
                _warnings.Add(
                    $"listener '{listener.Name}' does not offer GSSAPI, which is Kafka's default; set KAFKA_SASL_ENABLED_MECHANISMS"
                );
        }
    }

    private static bool IsSwitchedOn(IReadOnlyList<KeyValuePair<string, string>> variables, ConfigErrors errors)
    {
        if (variables.FirstOrDefault(static variable => variable.Key == Switch).Value is not { Length: > 0 } word)
            return false;
        if (new TrueOrFalse().TryParse(word, out var isOn, out var problem))
            return isOn;
        errors.Add(new ConfigOrigin(OriginKind.KafkaVariables, 0, 0, Switch), "", problem);
        return false;
    }

    private void Set(string key, params string[] configs)
    {
        if (_environment.Take(configs) is { } variable)
            Set(key, variable);
    }

    private void Set(string key, KafkaVariable variable)
    {
        var value = KafkaValues.Translate(key, variable.Value);
        if (!value.Equals(variable.Value, StringComparison.OrdinalIgnoreCase))
            _warnings.Add($"{variable.Origin.Text}: {variable.Value} is not supported, so {key} is {value}");
        _overrides.Apply(key, value, variable.Origin);
    }

    /// <summary>Kafka's default of -1 stands for a generated id, and here for the default of <c>node.id</c>.</summary>
    private void IgnoreGeneratedBrokerId()
    {
        if (_environment.Find(BrokerConfigs.BrokerId) is { Value: "-1" })
            _environment.Ignore(BrokerConfigs.BrokerId);
    }

    /// <summary>
    /// Applies a section's configs. A topic config's broker-level default has a different name and sometimes a
    /// different unit, such as <c>log.retention.hours</c>.
    /// </summary>
    private void ApplyConfigs(KafkaConfigsKey section)
    {
        foreach (var config in section.ConfigNames)
        {
            var key = $"{section.Name}.{config}";
            foreach (
                var (name, multiplier) in TopicConfigs.Registry.Find(config)?.Synonyms ?? [new ConfigSynonym(config)]
            )
            {
                if (_environment.Take(name) is not { } variable)
                    continue;
                if (multiplier == 1)
                    Set(key, variable);
                else if (
                    int.TryParse(
                        variable.Value,
                        NumberStyles.AllowLeadingSign,
                        CultureInfo.InvariantCulture,
                        out var count
                    )
                )
                    _overrides.Apply(
                        key,
                        Math.Max(-1, count * multiplier).ToString(CultureInfo.InvariantCulture),
                        variable.Origin
                    );
                else
                    _errors.Add(variable.Origin, key, $"'{variable.Value}' is not a whole number");
                break;
            }
        }
    }

    private void ApplyDataDir()
    {
        if (_environment.Take(BrokerConfigs.LogDirs, BrokerConfigs.LogDir) is not { } variable)
            return;
        if (variable.Items() is [var folder])
            _overrides.Apply("node.dataDir", folder, variable.Origin);
        else
            _errors.Add(variable.Origin, "node.dataDir", "multiple log directories are not supported; set exactly one");
    }

    /// <summary>
    /// Applies the cluster id, and clears the four unused bits in the last of its 22 characters. Java ignores those
    /// bits, and Confluent's and Bitnami's sample ids have some of them set. Kafka also accepts ids in other formats.
    /// Such ids are ignored here, because brokers need no cluster id to find each other.
    /// </summary>
    private void ApplyClusterId()
    {
        const string Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        const int SpareBits = 0b1111;
        string[] configs = ["kraft.cluster.id", "cluster.id"];
        if (_environment.Find(configs) is not { Value: { Length: 22 } id } variable || !id.All(Digits.Contains))
            return;
        _environment.Take(configs);
        _overrides.Apply("cluster.id", id[..^1] + Digits[Digits.IndexOf(id[^1]) & ~SpareBits], variable.Origin);
    }

    private void ApplyRoles()
    {
        if (_environment.Take("process.roles") is not { } roles)
            return;
        if (
            roles
                .Items()
                .Order(StringComparer.OrdinalIgnoreCase)
                .SequenceEqual(["broker", "controller"], StringComparer.OrdinalIgnoreCase)
        )
            return;
        _errors.Add(
            roles.Origin,
            "",
            $"is '{roles.Value}', but every RaftLog node has both roles; set broker,controller, remove controller-only nodes, and list brokers in {Voters}"
        );
    }

    /// <summary>
    /// Enables ACLs for any authorizer class, so that a broker meant to enforce authorization never allows all clients.
    /// </summary>
    private void ApplyAuthorization()
    {
        if (_environment.Take(BrokerConfigs.AuthorizerClassName) is not { } authorizer)
            return;
        _overrides.Apply("security.authorizer", "acl", authorizer.Origin);
        if (!AclAuthorizers.Contains(authorizer.Value))
            _warnings.Add(
                $"{authorizer.Origin.Text}: the policies of {authorizer.Value} are not enforced, because RaftLog authorizes only with ACLs; add them with raftlog acl add"
            );
        Set("security.superUsers", "super.users");
        Set("security.allowEveryoneIfNoAcl", BrokerConfigs.AllowEveryoneIfNoAclFound);
    }

    /// <summary>
    /// Detects unsupported discovery settings. Each broker would otherwise form a separate cluster, and clients would
    /// not notice.
    /// </summary>
    private void ValidateStandalone(BrokerOptions options)
    {
        if (_environment.Take("zookeeper.connect", "controller.quorum.bootstrap.servers") is not { } discovery)
            return;
        var problem =
            $"brokers discover each other only through {Voters}, such as 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093";
        var factors = options
            .TopicDefaults.Concat(options.Groups)
            .Concat(options.Transactions)
            .Where(static config => config.Key.EndsWith("replication.factor", StringComparison.Ordinal))
            .ToList();

        // A three-broker setup may omit the replication factor, since Kafka defaults to 3. A broker id above 1 reveals
        // such a setup.
        if (factors.Exists(static factor => factor.Value != "1"))
            _errors.Add(discovery.Origin, "", problem);
        else if (factors.Count == 0 && options.Node.Id > 1)
            _errors.Add(
                discovery.Origin,
                "",
                $"{problem}; if broker {options.Node.Id} is the only one, set KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1"
            );
        else
            _warnings.Add($"{discovery.Origin.Text}: this broker is standalone; {problem}");
    }
}
