using System.Reflection;

namespace RaftLog.Server.Observability;

/// <summary>The version this assembly was built as.</summary>
public static class BuildIdentity
{
    private static readonly string[] Parts = (
        typeof(BuildIdentity).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
        ?? "0.0.0"
    ).Split('+', 2);

    /// <summary>The version without build metadata: <c>0.2.0</c>.</summary>
    public static string Version => Parts[0];

    /// <summary>
    /// The commit that this assembly was built from, or <c>unknown</c> if it was not built from a repository.
    /// </summary>
    public static string Commit => Parts.Length > 1 ? Parts[1] : "unknown";
}
