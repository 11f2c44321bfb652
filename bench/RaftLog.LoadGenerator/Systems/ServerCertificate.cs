namespace RaftLog.LoadGenerator.Systems;

/// <summary>The TLS server certificate for local brokers.</summary>
internal static class ServerCertificate
{
    /// <summary>Writes a self-signed certificate and its key to one file.</summary>
    /// <returns>The file's path.</returns>
    internal static string Write(string folder)
    {
        var (certificate, key) = TestAuthority.SelfSigned("load", -1, 1, TestAuthority.HostNames("127.0.0.1"));
        var file = Path.Combine(folder, "broker.pem");
        File.WriteAllText(file, $"{key}\n{certificate}\n");
        return file;
    }
}
