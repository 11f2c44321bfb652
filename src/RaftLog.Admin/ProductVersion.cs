using System.Reflection;

namespace RaftLog.Admin;

internal static class ProductVersion
{
    private static readonly string[] Parts = (
        typeof(ProductVersion)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion
        ?? "0.0.0"
    ).Split('+', 2);

    internal static string Version => Parts[0];

    internal static string Commit => Parts.Length > 1 ? Parts[1] : "unknown";
}
