namespace RaftLog.Server.Security.Kerberos;

/// <summary>A failed GSS-API call.</summary>
/// <param name="code">MIT Kerberos's error code.</param>
/// <param name="message">The library's message. It may quote a principal from the client's ticket.</param>
internal sealed class GssException(int code, string message) : Exception(message)
{
    /// <summary>MIT Kerberos numbers the errors of RFC 4120 §7.5.9 from here, and its own errors after them.</summary>
    private const int FirstCode = -1765328384;

    private const string WrongKeytab = "the broker's keytab lacks the key of its ticket";

    /// <summary>
    /// True if the broker cannot use a file, such as the replay cache. The code is then an errno: EPERM, ENOENT, EIO,
    /// EACCES, ENOTDIR, EMFILE, ENOSPC, EROFS or EDQUOT.
    /// </summary>
    internal bool IsFileError => code is 1 or 2 or 5 or 13 or 20 or 24 or 28 or 30 or 122;

    /// <summary>The reason to reject the client, as a clause without client-supplied data.</summary>
    internal string Reason =>
        (code - FirstCode) switch
        {
            32 => "its ticket has expired; get a new one, or synchronize the broker's clock",
            33 or 37 => "its clock or the KDC's differs too much from the broker's; synchronize the clocks",
            34 => "its token is a replay",
            31 or 41 => "its token cannot be decrypted; the broker's keytab has a wrong key, or the token is corrupt",
            44 or 230 => $"{WrongKeytab}, which is of another key version; export the current key to the keytab",
            35 or 45 or 144 or 181 => $"{WrongKeytab}; check the service name and the broker's host name",
            _ => $"GSS-API reports: {Message}",
        };
}
