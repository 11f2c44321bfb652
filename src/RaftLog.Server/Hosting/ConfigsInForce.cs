using System.Globalization;
using RaftLog.Coordination.Configs;
using RaftLog.Server.Configuration;
using RaftLog.Server.Fetching;
using RaftLog.Server.Security.Logins;

namespace RaftLog.Server.Hosting;

/// <summary>What broker.yaml says, as the broker configs that Kafka's tools read: where a value of ours is in force, Kafka's default is not shown.</summary>
internal static class ConfigsInForce
{
    /// <summary>The configs by Kafka's names. A port that the system chooses is shown as 0, as it was asked for.</summary>
    internal static Dictionary<string, string> Of(BrokerOptions options)
    {
        var path = BrokerStorage.PathOf(options.Node);
        var nodeId = Text(options.Node.Id);
        var fetch = new FetchOptions();
        var pairs = new Dictionary<string, string>(options.TopicDefaults.Concat(options.Groups).Concat(options.Transactions), StringComparer.Ordinal)
        {
            [BrokerConfigs.NodeId] = nodeId,
            [BrokerConfigs.BrokerId] = nodeId,
            [BrokerConfigs.LogDir] = path,
            [BrokerConfigs.LogDirs] = path,
            [BrokerConfigs.Listeners] = string.Join(',', options.Listeners.Select(static l => $"{NameOf(l)}://{l.ToEndPoint()}")),
            [BrokerConfigs.ListenerSecurityProtocolMap] = string.Join(',', options.Listeners.Select(static l => $"{NameOf(l)}:{l.Security.KafkaName()}")),
            [BrokerConfigs.AutoCreateTopicsEnable] = options.AutoCreateTopics ? "true" : "false",
            [BrokerConfigs.SocketRequestMaxBytes] = Text(options.Network.RequestBytesMax),
            [BrokerConfigs.ConnectionsMaxIdleMs] = Text((long)options.Network.IdleTimeout.TotalMilliseconds),
            [BrokerConfigs.MaxConnections] = Text(options.Network.ConnectionsMax),
            [BrokerConfigs.FetchMaxBytes] = Text(fetch.ResponseBytesMax),
            [BrokerConfigs.MaxIncrementalFetchSessionCacheSlots] = Text(fetch.SessionsMax),
        };
        var mechanisms = options.Listeners.Where(static l => l.Security.WantsLogins()).SelectMany(static l => l.Sasl.Mechanisms).Distinct().Select(SaslMechanisms.NameOf).ToList();
        if (mechanisms.Count > 0) pairs[BrokerConfigs.SaslEnabledMechanisms] = string.Join(',', mechanisms);

        // One value stands for all listeners: the least that is asked for, so that it promises nothing that one of them does not keep.
        var encrypted = options.Listeners.Where(static l => l.Security.IsEncrypted()).ToList();
        if (encrypted.Count > 0) pairs[BrokerConfigs.SslClientAuth] = KafkaName(encrypted.Min(static l => l.Tls.ClientAuth));
        if (options.Network.ConnectionsPerIpMax is { } perIp) pairs[BrokerConfigs.MaxConnectionsPerIp] = Text(perIp);
        if (options.Security.Authorizer != AuthorizerKind.None) pairs[BrokerConfigs.AuthorizerClassName] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        if (!options.DeleteTopics) pairs[BrokerConfigs.DeleteTopicEnable] = "false";
        if (options.Node.Rack is { } rack) pairs[BrokerConfigs.BrokerRack] = rack;
        if (options.Listeners.All(static l => l.Advertised is not null || l.Port != 0))
            pairs[BrokerConfigs.AdvertisedListeners] = string.Join(',', options.Listeners.Select(AdvertisedOf));
        return pairs;
    }

    /// <summary>The defaults that depend on whether the broker is alone.</summary>
    internal static Dictionary<string, string> DefaultsOf(BrokerOptions options)
    {
        var defaults = new Dictionary<string, string>(StringComparer.Ordinal);

        // Kafka's setups for development use the same value: a single consumer that is tried out should not wait for others.
        if (PeerListener.IsAlone(options)) defaults[BrokerConfigs.GroupInitialRebalanceDelayMs] = "0";
        return defaults;
    }

    private static string AdvertisedOf(ListenerOptions listener) =>
        $"{NameOf(listener)}://{listener.Advertised ?? listener.ToEndPoint().ToString()}";

    /// <summary>Kafka writes listeners' names in capitals, and so do tools that look for one.</summary>
    private static string NameOf(ListenerOptions listener) => listener.Name.ToUpperInvariant();

    private static string KafkaName(TlsClientAuth auth) => auth switch
    {
        TlsClientAuth.Require => "required",
        TlsClientAuth.Request => "requested",
        _ => "none",
    };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
