using System.Text;
using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration;

/// <summary>Reads the brokers' shared secret from <c>cluster.secretFile</c>.</summary>
internal static class ClusterSecret
{
    /// <summary>
    /// A shorter secret could be brute-forced by any host that accepts a broker's outbound connection.
    /// </summary>
    internal const int BytesMin = 16;

    /// <summary>Returns the file's trimmed content, or null if no file is configured.</summary>
    /// <exception cref="BrokerStartException">
    /// The file cannot be read, or the secret is too short or too large.
    /// </exception>
    internal static byte[]? Read(string? path)
    {
        if (path is null)
            return null;
        var secret = Encoding.UTF8.GetBytes(SecretFile.Read("cluster.secretFile", path));
        return secret.Length >= BytesMin
            ? secret
            : throw new BrokerStartException(
                $"cluster.secretFile: {path} contains {secret.Length} characters; a secret needs at least {BytesMin}. Generate one with `openssl rand -hex 32`."
            );
    }
}
