using System.Security;
using System.Text.RegularExpressions;

namespace RaftLog.Server.Security;

/// <summary>Reads a secret from a dedicated file, as containers and service managers provide it.</summary>
internal static partial class SecretFile
{
    /// <summary>The error for a value that <see cref="MayBeSecret"/>.</summary>
    internal const string NoSuchFile =
        "no such file. Set the path of a file, not the secret itself. The value is omitted, in case it is a secret.";

    private const int BytesMax = 64 << 10;

    /// <summary>Returns the file's content without surrounding whitespace.</summary>
    /// <param name="key">The configuration key that names the file.</param>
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
            throw MayBeSecret(path)
                ? new BrokerStartException($"{key}: {NoSuchFile}")
                : new BrokerStartException($"{key}: {path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>
    /// True if the value of a file's key may be the secret itself, so that an error must not quote it.
    /// </summary>
    internal static bool MayBeSecret(string path) =>
        !Path.Exists(path)
        && !Directory.Exists(Path.GetDirectoryName(path)?.Trim('/').Length > 0 ? Path.GetDirectoryName(path) : null)
        && !PlainPath().IsMatch(path);

    /// <summary>
    /// Matches a name with an extension, or a path of lowercase folders, as Base64 and PEM text are not.
    /// </summary>
    [GeneratedRegex(@"^([\w .:/\\-]+\.[a-z][a-z0-9]{1,3}|(/[a-z0-9._-]+)+/[\w.-]+)$")]
    private static partial Regex PlainPath();
}
