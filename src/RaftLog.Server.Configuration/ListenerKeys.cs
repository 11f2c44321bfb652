using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.ListenerOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>listeners</c>.</summary>
internal static class ListenerKeys
{
    /// <summary>The allowed values of <c>listeners.N.security</c>.</summary>
    internal static readonly OneOf<ListenerSecurity> Security = new(
        ("plaintext", ListenerSecurity.Plaintext),
        ("tls", ListenerSecurity.Tls),
        ("saslPlaintext", ListenerSecurity.SaslPlaintext),
        ("saslTls", ListenerSecurity.SaslTls)
    );

    internal static ListKey<BrokerOptions, ListenerOptions> Section() =>
        new(
            "listeners",
            o => o.Listeners,
            "Where Kafka clients connect. Without this key there is one listener, on loopback.",
            Key(
                "name",
                new Text("a name"),
                o => o.Name,
                (o, v) => o.Name = v,
                "A unique name, for logs and for the `listener` label of metrics."
            ),
            Key(
                "address",
                AddressTypes.BindAddress,
                o => o.Address,
                (o, v) => o.Address = v,
                "The IP address to listen on, or `localhost`, which is both 127.0.0.1 and ::1. `0.0.0.0` is every IPv4 address, and `::` every IPv4 and IPv6 address."
            ),
            Key(
                "port",
                AddressTypes.Port,
                o => o.Port,
                (o, v) => o.Port = v,
                "The port; 0 picks a free one, which the ready line shows."
            ),
            Key(
                "advertised",
                new OptionalText(AddressTypes.HostAndPort),
                o => o.Advertised,
                (o, v) => o.Advertised = v,
                "The `host:port` that clients connect to. Null uses the address and port above. Required when the address is `0.0.0.0`."
            ),
            Key(
                "security",
                Security,
                o => o.Security,
                (o, v) => o.Security = v,
                "`tls` encrypts client traffic with the certificate below; `plaintext` does not. With `saslTls` and `saslPlaintext` clients also authenticate with SASL. Clients call them `SSL`, `PLAINTEXT`, `SASL_SSL` and `SASL_PLAINTEXT`."
            ),
            ListenerTlsKeys.Section<ListenerOptions>(
                o => o.Tls,
                "The certificate that clients see. Renewed files are reloaded within seconds, without closing connections."
            ),
            SecurityKeys.Sasl()
        )
        {
            ItemsMin = 1,
            ItemsByDefault = 1,
        };
}
