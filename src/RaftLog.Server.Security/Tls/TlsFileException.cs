namespace RaftLog.Server.Security.Tls;

/// <summary>A TLS file is unusable.</summary>
/// <param name="key">The configuration key that names the file.</param>
/// <param name="problem">The path, the problem and the fix. Follows the key in the message.</param>
/// <param name="cause">The exception from reading the file.</param>
internal sealed class TlsFileException(string key, string problem, Exception? cause = null)
    : Exception($"{key}: {problem}", cause)
{
    /// <summary>The configuration key that names the file.</summary>
    internal string Key => key;

    /// <summary>The message without the key prefix.</summary>
    internal string Problem => problem;
}
