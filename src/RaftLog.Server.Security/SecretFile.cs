using System.Security;

namespace RaftLog.Server.Security;

/// <summary>Reads a secret from a dedicated file, as containers and service managers provide it.</summary>
internal static class SecretFile
{
    private const int BytesMax = 64 << 10;

    /// <summary>Returns the file's content without surrounding whitespace.</summary>
    /// <param name="key">The configuration key that names the file.</param>
    /// <param name="path">The file.</param>
    /// <exception cref="BrokerStartException">The file cannot be read, or is too large for a secret.</exception>
    internal static string Read(string key, string path)
    {
        try
        {
            if (new FileInfo(path).Length > BytesMax)
                throw new BrokerStartException($"{key}: {path} is larger than 64 KiB; is it the right file?");
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or SecurityException or NotSupportedException)
        {
            throw new BrokerStartException($"{key}: {path} cannot be read: {e.Message}", e);
        }
    }
}
