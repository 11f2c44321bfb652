namespace RaftLog.Server.Observability;

/// <summary>Truncates client-chosen ids, which can have any length, for logging.</summary>
internal static class LoggedId
{
    private const int CharsMax = 64;

    /// <summary>Returns the id, truncated if it is too long.</summary>
    internal static string Of(string id) => id.Length <= CharsMax ? id : id[..CharsMax] + "...";
}
