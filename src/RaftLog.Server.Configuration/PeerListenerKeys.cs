using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.PeerListenerOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>cluster.listener</c>.</summary>
internal static class PeerListenerKeys
{
    internal static SectionKey<ClusterOptions, PeerListenerOptions> Section() =>
        new(
            "listener",
            o => o.Listener,
            "Where other brokers connect. A standalone broker does not open it.",
            Key(
                "address",
                new OptionalText(AddressTypes.BindAddress),
                o => o.Address,
                (o, v) => o.Address = v,
                "The IP address to listen on, or `localhost`. Required, unless this node's seed address is loopback, or the node is not a seed and all seeds are on loopback; null then listens there."
            ),
            Key(
                "port",
                new Optional<int>(AddressTypes.Port),
                o => o.Port,
                (o, v) => o.Port = v,
                "The port; 0 picks a free one. Null uses the port of this node's row in `cluster.seeds`, or 9093 for a broker that is not a seed."
            ),
            Key(
                "advertised",
                new OptionalText(AddressTypes.HostAndPort),
                o => o.Advertised,
                (o, v) => o.Advertised = v,
                "The `host:port` that other brokers connect to. Null uses this node's row in `cluster.seeds`, or the address and port above for a broker that is not a seed."
            ),
            PeerTlsKeys.Section()
        );
}
