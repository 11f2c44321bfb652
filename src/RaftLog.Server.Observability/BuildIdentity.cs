using RaftLog.Admin;

namespace RaftLog.Server.Observability;

/// <summary>The version this assembly was built as.</summary>
public static class BuildIdentity
{
    /// <summary>The version without build metadata: <c>0.5.0</c>.</summary>
    public static string Version => ProductVersion.Version;

    /// <summary>
    /// The commit that this assembly was built from, or <c>unknown</c> if it was not built from a repository.
    /// </summary>
    public static string Commit => ProductVersion.Commit;
}
