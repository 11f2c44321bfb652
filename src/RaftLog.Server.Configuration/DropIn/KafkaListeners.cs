using System.Text.Json;
using RaftLog.Configs;
using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// Builds each listener from the several Kafka configs that describe it. The controller listener becomes the
/// inter-broker listener.
/// </summary>
internal sealed class KafkaListeners(
    KafkaEnvironment environment,
    Overrides overrides,
    ConfigNode tree,
    ConfigErrors errors,
    List<string> warnings
)
{
    /// <summary>Both address families, which Kafka's JVM also binds for <c>0.0.0.0</c>.</summary>
    private const string AnyAddress = "::";

    /// <summary>The variable that requires TLS or SASL on the controller listener, or null if none does.</summary>
    internal ConfigOrigin? SecuredControllerOrigin { get; private set; }

    /// <summary>
    /// Sets <c>cluster.listener</c>, and replaces the file's <c>listeners</c> when the variables define any listener.
    /// </summary>
    internal void Apply()
    {
        var ofControllers = environment.Take("controller.listener.names")?.Items() ?? ["CONTROLLER"];
        var advertised = ListenerSetting.ListOf(environment.Take(BrokerConfigs.AdvertisedListeners), errors);
        var configured = environment.Take(BrokerConfigs.Listeners);

        // Confluent's image listens on the advertised ports if no listeners are set.
        var bound = configured is null
            ? advertised.ConvertAll(static listener => listener with { Host = "" })
            : ListenerSetting.ListOf(configured, errors);
        if (errors.IsValid(""))
        {
            foreach (var unknown in advertised.Where(a => !bound.Exists(b => b.Name == a.Name)))
                errors.Add(
                    unknown.Origin,
                    "",
                    $"{unknown.Name} is not one of the listeners in {configured?.Origin.Text}"
                );
        }

        var byUse = bound.ToLookup(listener => ofControllers.Contains(listener.Name, StringComparer.OrdinalIgnoreCase));
        if (byUse[true].FirstOrDefault() is { } peers)
            ApplyPeers(peers, advertised.Find(a => a.Name == peers.Name));
        if (byUse[false].Any())
            tree.Children.Remove("listeners");
        foreach (var (index, listener) in byUse[false].Index())
            Apply($"listeners.{index}", listener, advertised.Find(a => a.Name == listener.Name));
    }

    private void ApplyPeers(ListenerSetting listener, ListenerSetting? advertised)
    {
        overrides.Apply("cluster.listener.address", AddressOf(listener), listener.Origin);
        overrides.Apply("cluster.listener.port", listener.PortText, listener.Origin);
        if (advertised is not null)
            overrides.Apply("cluster.listener.advertised", advertised.AdvertisedAddress, advertised.Origin);
        if (
            ProtocolOf(listener) is var (protocol, origin)
            && SecurityOf(protocol) is not (null or ListenerSecurity.Plaintext)
        )
            SecuredControllerOrigin = origin;
    }

    private void Apply(string path, ListenerSetting listener, ListenerSetting? advertised)
    {
        overrides.Apply(path + ".name", listener.Name, listener.Origin);
        overrides.Apply(path + ".address", AddressOf(listener), listener.Origin);
        overrides.Apply(path + ".port", listener.PortText, listener.Origin);
        if ((advertised ?? listener) is { Port: > 0 } effective)
            overrides.Apply(path + ".advertised", effective.AdvertisedAddress, effective.Origin);

        var (protocol, origin) = ProtocolOf(listener);
        if (SecurityOf(protocol) is not { } security)
        {
            errors.Add(
                origin,
                "",
                $"the protocol of {listener.Name} must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; set it in KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"
            );
            return;
        }

        overrides.Apply(path + ".security", JsonNamingPolicy.CamelCase.ConvertName(security.ToString()), origin);
        var listenerPrefix = $"listener.name.{KafkaEnvironment.Normalize(listener.Name)}.";
        if (security.UsesSasl())
            ApplySasl(path + ".sasl", listenerPrefix);
        if (security.IsEncrypted())
            ApplyTls(path + ".tls", listenerPrefix, security);
    }

    private void ApplySasl(string path, string listenerPrefix)
    {
        if (
            environment.Take(
                listenerPrefix + BrokerConfigs.SaslEnabledMechanisms,
                BrokerConfigs.SaslEnabledMechanisms
            ) is
            { } mechanisms
        )
            overrides.Apply(path + ".mechanisms", mechanisms.Value, mechanisms.Origin);
        if (Take(listenerPrefix, "connections.max.reauth.ms") is { Value: not "0" } lifetime)
            overrides.Apply(path + ".sessionLifetime", lifetime.Value, lifetime.Origin);
    }

    private void ApplyTls(string path, string listenerPrefix, ListenerSecurity security)
    {
        if (Take(listenerPrefix, "ssl.enabled.protocols") is { } protocols && !KafkaProtections.AllowsTls12(protocols))
            overrides.Apply(path + ".minVersion", "TLSv1.3", protocols.Origin);

        // On SASL listeners, Kafka requests client certificates only if the listener-specific config is set.
        var clientAuth = security.UsesSasl()
            ? environment.Take(listenerPrefix + BrokerConfigs.SslClientAuth)
            : Take(listenerPrefix, BrokerConfigs.SslClientAuth);
        if (clientAuth is null)
            return;
        overrides.Apply(path + ".clientAuth", ClientAuthOf(clientAuth.Value), clientAuth.Origin);
        if (
            ClientAuthOf(clientAuth.Value) != "none"
            && Take(listenerPrefix, "ssl.principal.mapping.rules") is { } rules
        )
            overrides.Apply(path + ".principalRules", rules.Value, rules.Origin);
    }

    /// <summary>
    /// Returns the listener-specific variable, or else the general variable. An overridden general variable is not
    /// reported as ignored.
    /// </summary>
    private KafkaVariable? Take(string listenerPrefix, string config)
    {
        var general = environment.Take(config);
        return environment.Take(listenerPrefix + config) ?? general;
    }

    /// <summary>
    /// Kafka resolves a host name and binds to the result. RaftLog binds only IP addresses, so a host name means all
    /// interfaces. That is acceptable because a container has few interfaces.
    /// </summary>
    private string AddressOf(ListenerSetting listener)
    {
        if (listener.Host.Length == 0 || HostAddress.IsAny(listener.Host))
            return AnyAddress;
        if (HostAddress.TryParseIp(listener.Host, out _))
            return listener.Host.Trim('[', ']');
        warnings.Add(
            $"{listener.Origin.Text}: {listener.Name} listens on all interfaces, because '{listener.Host}' is a host name; use an IP address to bind one interface"
        );
        return AnyAddress;
    }

    /// <summary>Returns the security protocol. For a listener missing from the map, its name is the protocol.</summary>
    private (string Protocol, ConfigOrigin Origin) ProtocolOf(ListenerSetting listener)
    {
        var map = environment.Take(BrokerConfigs.ListenerSecurityProtocolMap);
        var entry = map
            ?.Items()
            .Select(static item => item.Split(':', 2, StringSplitOptions.TrimEntries))
            .FirstOrDefault(pair =>
                pair.Length == 2 && pair[0].Equals(listener.Name, StringComparison.OrdinalIgnoreCase)
            );
        return map is null || entry is null ? (listener.Name, listener.Origin) : (entry[1], map.Origin);
    }

    private static ListenerSecurity? SecurityOf(string protocol) =>
        Enum.GetValues<ListenerSecurity>()
            .Cast<ListenerSecurity?>()
            .FirstOrDefault(s => protocol.Equals(s?.KafkaName(), StringComparison.OrdinalIgnoreCase));

    private static string ClientAuthOf(string word) =>
        word.ToLowerInvariant() switch
        {
            "required" => "require",
            "requested" => "request",
            var other => other,
        };
}
