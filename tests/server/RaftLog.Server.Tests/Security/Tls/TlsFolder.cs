using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Security.Tls;

/// <summary>A temporary folder with files for <c>cluster.listener.tls</c> and for listeners' <c>tls</c>.</summary>
internal sealed class TlsFolder : IDisposable
{
    internal string Path { get; } = Directory.CreateTempSubdirectory("raftlog-tls-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);

    /// <summary>
    /// Writes the TLS files of a broker that has a certificate from <paramref name="issuer"/> and trusts
    /// <paramref name="trusted"/>.
    /// </summary>
    internal PeerTlsOptions Write(string name, TestAuthority issuer, TestAuthority? trusted = null) =>
        Write(name, issuer.Issue(name), (trusted ?? issuer).Pem);

    /// <summary>The files of a broker with this certificate.</summary>
    internal PeerTlsOptions Write(
        string name,
        (string Certificate, string Key) own,
        string authorities,
        params string[] chain
    )
    {
        var files = new PeerTlsOptions
        {
            Certificate = In($"{name}.crt"),
            Key = In($"{name}.key"),
            Ca = In($"{name}.ca"),
        };
        File.WriteAllText(files.Certificate!, string.Join('\n', [own.Certificate, .. chain]));
        File.WriteAllText(files.Key!, own.Key);
        File.WriteAllText(files.Ca!, authorities);
        return files;
    }

    /// <summary>The files of a listener whose certificate is for <paramref name="name"/>.</summary>
    internal ListenerTlsOptions WriteForClients(string name, TestAuthority issuer)
    {
        var files = Write(name, issuer);
        return new ListenerTlsOptions { Certificate = files.Certificate, Key = files.Key };
    }

    private string In(string name) => System.IO.Path.Combine(Path, name);
}
