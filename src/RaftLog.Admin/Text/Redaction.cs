using System.Text.RegularExpressions;

namespace RaftLog.Admin.Text;

/// <summary>Removes credentials from a message that quotes a configured value.</summary>
internal static partial class Redaction
{
    internal const string Hidden = "(hidden)";

    /// <summary>
    /// Hides a URL's user and query, also after a conversion to a path, the keys of a connection string, and PEM
    /// private keys.
    /// </summary>
    internal static string Apply(string message) => Credentials().Replace(message, Hidden);

    [GeneratedRegex(
        """
            (?<=\w://?) [^\s']+ (?=@)
            | (?<=\w:/[^\s'?]*\?) [^\s']+
            | (?<=\b(AccountKey|SharedAccessSignature|sig)=) [^\s';&]+
            | -----BEGIN[A-Z\ ]*PRIVATE\ KEY----- [\s\S]*? (-----END[A-Z\ ]*-----|$)
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Credentials();
}
