using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.PeerTlsOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>cluster.listener.tls</c>.</summary>
internal static class PeerTlsKeys
{
    internal static SectionKey<PeerListenerOptions, PeerTlsOptions> Section() =>
        new(
            "tls",
            o => o.Tls,
            "Mutual TLS between brokers. Set all three files or none. The next connection uses renewed files.",
            FileKey(
                "certificate",
                o => o.Certificate,
                (o, v) => o.Certificate = v,
                "This broker's certificate, PEM, followed by any intermediate ones. The broker presents it on connections in both directions."
            ),
            FileKey("key", o => o.Key, (o, v) => o.Key = v, "Its private key, PEM, not encrypted."),
            FileKey(
                "ca",
                o => o.Ca,
                (o, v) => o.Ca = v,
                "The trusted authorities, PEM. They must issue certificates to brokers of this cluster only: any holder of such a certificate counts as a broker, whatever host it names."
            ),
            Flag(
                "required",
                o => o.Required,
                (o, v) => o.Required = v,
                "`false` while TLS is switched on broker by broker: plaintext peers are then accepted. Any host that reaches the port can impersonate a broker until it is `true`."
            )
        );
}
