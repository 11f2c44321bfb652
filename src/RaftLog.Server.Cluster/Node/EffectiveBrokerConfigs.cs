using System.Globalization;
using RaftLog.Configs;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Maps broker.yaml to Kafka broker configs, so that Kafka's tools show the effective values instead of Kafka's
/// defaults.
/// </summary>
internal static class EffectiveBrokerConfigs
{
    /// <summary>Returns the configs under their Kafka names. An ephemeral port is shown as the configured 0.</summary>
    internal static Dictionary<string, string> Of(BrokerOptions options)
    {
        var path = BrokerStorage.PathOf(options.Node);
        var nodeId = Text(options.Node.Id);
        var fetch = new FetchOptions();
        var pairs = new Dictionary<string, string>(
            options
                .TopicDefaults.Concat(options.Groups)
                .Concat(options.Transactions)
                .Select(static each => KeyValuePair.Create(each.Key, Units.WithoutUnit(each.Key, each.Value))),
            StringComparer.Ordinal
        )
        {
            [BrokerConfigs.NodeId] = nodeId,
            [BrokerConfigs.BrokerId] = nodeId,
            [BrokerConfigs.LogDir] = path,
            [BrokerConfigs.LogDirs] = path,
            [BrokerConfigs.Listeners] = string.Join(
                ',',
                options.Listeners.Select(static l => $"{NameOf(l)}://{l.ToEndPoint()}")
            ),
            [BrokerConfigs.ListenerSecurityProtocolMap] = string.Join(
                ',',
                options.Listeners.Select(static l => $"{NameOf(l)}:{l.Security.KafkaName()}")
            ),
            [BrokerConfigs.AutoCreateTopicsEnable] = options.AutoCreateTopics ? "true" : "false",
            [BrokerConfigs.SocketRequestMaxBytes] = Text(options.Network.RequestBytesMax),
            [BrokerConfigs.ConnectionsMaxIdleMs] = Text((long)options.Network.IdleTimeout.TotalMilliseconds),
            [BrokerConfigs.MaxConnections] = Text(options.Network.ConnectionsMax),
            [BrokerConfigs.FetchMaxBytes] = Text(options.Network.FetchBytesMax),
            [BrokerConfigs.MaxIncrementalFetchSessionCacheSlots] = Text(fetch.SessionsMax),
        };
        var mechanisms = options
            .Listeners.Where(static l => l.Security.UsesSasl())
            .SelectMany(static l => l.Sasl.Mechanisms)
            .Distinct()
            .Select(SaslMechanisms.NameOf)
            .ToList();
        if (mechanisms.Count > 0)
            pairs[BrokerConfigs.SaslEnabledMechanisms] = string.Join(',', mechanisms);

        // This Kafka config has one value for all listeners, so report the weakest setting to avoid overstating
        // security.
        var encrypted = options.Listeners.Where(static l => l.Security.IsEncrypted()).ToList();
        if (encrypted.Count > 0)
            pairs[BrokerConfigs.SslClientAuth] = KafkaName(encrypted.Min(static l => l.Tls.ClientAuth));
        if (options.Network.ConnectionsPerIpMax is { } perIp)
            pairs[BrokerConfigs.MaxConnectionsPerIp] = Text(perIp);
        if (options.Security.Authorizer != AuthorizerKind.None)
            pairs[BrokerConfigs.AuthorizerClassName] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        if (options.Security.AllowEveryoneIfNoAcl)
            pairs[BrokerConfigs.AllowEveryoneIfNoAclFound] = "true";
        foreach (var (name, value) in BalancerConfigsOf(options.Cluster.Balancer))
            pairs[name] = value;
        if (options.Tiering.Url is not null)
            pairs.TryAdd(TopicConfigs.RemoteStorageEnable, "true");
        if (!options.DeleteTopics)
            pairs[BrokerConfigs.DeleteTopicEnable] = "false";
        if (options.Node.Rack is { } rack)
            pairs[BrokerConfigs.BrokerRack] = rack;
        if (options.Listeners.All(static l => l.Advertised is not null || l.Port != 0))
            pairs[BrokerConfigs.AdvertisedListeners] = string.Join(',', options.Listeners.Select(AdvertisedOf));
        return pairs;
    }

    /// <summary>Returns the defaults that differ for a standalone broker.</summary>
    internal static Dictionary<string, string> DefaultsOf(BrokerOptions options)
    {
        var defaults = new Dictionary<string, string>(StringComparer.Ordinal);

        // Matches Kafka's development configs: a single test consumer should not wait for other members.
        if (PeerListener.IsStandalone(options))
            defaults[BrokerConfigs.GroupInitialRebalanceDelayMs] = "0";
        return defaults;
    }

    private static string AdvertisedOf(ListenerOptions listener) =>
        $"{NameOf(listener)}://{listener.Advertised ?? listener.ToEndPoint().ToString()}";

    /// <summary>Upper-cases the name, as Kafka and its tools expect.</summary>
    private static string NameOf(ListenerOptions listener) => listener.Name.ToUpperInvariant();

    private static string KafkaName(TlsClientAuth auth) =>
        auth switch
        {
            TlsClientAuth.Require => "required",
            TlsClientAuth.Request => "requested",
            _ => "none",
        };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the options that differ from their defaults, as static broker configs.</summary>
    private static IEnumerable<KeyValuePair<string, string>> BalancerConfigsOf(BalancerOptions options) =>
        new Dictionary<string, string>
        {
            [OperationsConfigs.BalancerEnable] = options.Enabled ? "true" : "false",
            [OperationsConfigs.BalancerDownTimeoutMs] = ((long)options.BrokerDownTimeout.TotalMilliseconds).ToString(
                CultureInfo.InvariantCulture
            ),
            [OperationsConfigs.BalancerMaxReassignments] = options.ReassignmentsMax.ToString(
                CultureInfo.InvariantCulture
            ),
        }.Where(static config => config.Value != BrokerConfigs.Registry.Find(config.Key)?.Default);
}
