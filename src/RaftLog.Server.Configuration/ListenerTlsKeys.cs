using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.ListenerTlsOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>listeners.N.tls</c> and <c>admin.tls</c>.</summary>
internal static class ListenerTlsKeys
{
    internal static SectionKey<TOwner, ListenerTlsOptions> Section<TOwner>(
        Func<TOwner, ListenerTlsOptions> get,
        string doc
    ) => new("tls", get, doc, [.. Server(), .. ClientCertificates()]);

    private static ConfigKey<ListenerTlsOptions>[] Server() =>
        [
            FileKey(
                "certificate",
                o => o.Certificate,
                (o, v) => o.Certificate = v,
                "The certificate: PEM, followed by the intermediate ones that lead to its authority, or PKCS#12 with its key."
            ),
            FileKey(
                "key",
                o => o.Key,
                (o, v) => o.Key = v,
                "Its private key, PEM. Null when the key is in the same file."
            ),
            FileKey(
                "passwordFile",
                o => o.PasswordFile,
                (o, v) => o.PasswordFile = v,
                "A file with the password of the key, or of the PKCS#12 file; white space around it does not count. Null when there is none."
            ),
            Key(
                "minVersion",
                new OneOf<TlsVersion>(("TLSv1.2", TlsVersion.Tls12), ("TLSv1.3", TlsVersion.Tls13)),
                o => o.MinVersion,
                (o, v) => o.MinVersion = v,
                "The oldest TLS version that clients may use."
            ),
        ];

    private static ConfigKey<ListenerTlsOptions>[] ClientCertificates() =>
        [
            Key(
                "clientAuth",
                new OneOf<TlsClientAuth>(
                    ("none", TlsClientAuth.None),
                    ("request", TlsClientAuth.Request),
                    ("require", TlsClientAuth.Require)
                ),
                o => o.ClientAuth,
                (o, v) => o.ClientAuth = v,
                "Whether clients are asked for a certificate (mutual TLS). `request` also accepts clients that have none."
            ),
            FileKey(
                "ca",
                o => o.Ca,
                (o, v) => o.Ca = v,
                "The CAs that are trusted for client certificates, PEM. Required with `clientAuth`."
            ),
            TextKey(
                "revoked",
                "a file",
                o => o.Revoked,
                (o, v) => o.Revoked = v,
                "Revoked client certificates, or CRLs, PEM. The file may be empty; a new entry also closes that client's open connections."
            ),
            TextKey(
                "principalRules",
                "a list of rules",
                o => o.PrincipalRules,
                (o, v) => o.PrincipalRules = v,
                "Maps a client certificate to a principal, in the syntax of Kafka's `ssl.principal.mapping.rules`. Null uses the whole subject: `User:CN=billing,O=Acme`."
            ),
            Key(
                "principalFrom",
                new OneOf<TlsPrincipalSource>(
                    ("subject", TlsPrincipalSource.Subject),
                    ("uri", TlsPrincipalSource.Uri),
                    ("dns", TlsPrincipalSource.Dns),
                    ("email", TlsPrincipalSource.Email)
                ),
                o => o.PrincipalFrom,
                (o, v) => o.PrincipalFrom = v,
                "The field that `principalRules` are applied to: the subject, or the first subject alternative name of a kind."
            ),
        ];
}
