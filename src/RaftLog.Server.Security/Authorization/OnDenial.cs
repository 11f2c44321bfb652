namespace RaftLog.Server.Security.Authorization;

/// <summary>A handler's reaction to a denied operation. Only <c>Fail</c> is logged and audited as a denial.</summary>
internal enum OnDenial
{
    /// <summary>The client gets an error.</summary>
    Fail,

    /// <summary>The handler checks an alternative permission.</summary>
    TryAlternative,

    /// <summary>The handler silently omits an item that the client did not request by name.</summary>
    Omit,
}
