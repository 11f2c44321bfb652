using System.Text;

namespace RaftLog.Server.Security.Authentication;

/// <summary>The SCRAM client-first message: <c>n,a=authzid,n=user,r=nonce</c>.</summary>
/// <param name="Header">The GS2 header, including its trailing comma.</param>
/// <param name="Bare">The rest of the message, which is signed.</param>
/// <param name="AuthorizationId">The authorization id; empty if omitted.</param>
/// <param name="User">The user's name.</param>
/// <param name="Nonce">The client's nonce.</param>
internal sealed record ScramFirstMessage(string Header, string Bare, string AuthorizationId, string User, string Nonce)
{
    /// <summary>Parses a message. Returns null if it is malformed or requests channel binding.</summary>
    internal static ScramFirstMessage? Read(string message)
    {
        // Extensions may follow the nonce. They are signed but otherwise ignored.
        var parts = message.Split(',');
        if (parts.Length < 4 || parts[0] is not ("n" or "y"))
            return null;
        if (parts[1].Length > 0 && !parts[1].StartsWith("a=", StringComparison.Ordinal))
            return null;
        var authorizationId = parts[1].Length == 0 ? "" : Unescape(parts[1].AsSpan(2));
        var user = parts[2].StartsWith("n=", StringComparison.Ordinal) ? Unescape(parts[2].AsSpan(2)) : null;
        var nonce = parts[3].StartsWith("r=", StringComparison.Ordinal) ? parts[3][2..] : "";
        if (authorizationId is null || string.IsNullOrEmpty(user) || nonce.Length == 0)
            return null;
        var header = $"{parts[0]},{parts[1]},";
        return new ScramFirstMessage(header, message[header.Length..], authorizationId, user, nonce);
    }

    /// <summary>
    /// Decodes <c>=2C</c> (comma) and <c>=3D</c> (equals sign) in a name. Returns null for any other escape.
    /// </summary>
    private static string? Unescape(ReadOnlySpan<char> escaped)
    {
        var name = new StringBuilder(escaped.Length);
        for (var i = 0; i < escaped.Length; i++)
        {
            if (escaped[i] != '=')
            {
                name.Append(escaped[i]);
                continue;
            }

            var sequence = escaped[i..];
            if (sequence.StartsWith("=2C"))
                name.Append(',');
            else if (sequence.StartsWith("=3D"))
                name.Append('=');
            else
                return null;
            i += 2;
        }

        return name.ToString();
    }
}
