using System.Reflection;

namespace RaftLog.Admin;

internal static class ProductVersion
{
    private static readonly Assembly Assembly = typeof(ProductVersion).Assembly;

    internal static string Version { get; } =
        Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";

    /// <summary>The git commit, or "unknown" for a build outside a repository.</summary>
    internal static string Commit { get; } = ReadCommit();

    private static string ReadCommit()
    {
        // The project file always embeds this resource.
        using var reader = new StreamReader(Assembly.GetManifestResourceStream("commit")!);
        return reader.ReadToEnd().Trim();
    }
}
