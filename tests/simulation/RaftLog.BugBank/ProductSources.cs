namespace RaftLog.BugBank;

/// <summary>The source files that bugs can be planted in.</summary>
public static class ProductSources
{
    private static readonly string[] Folders = ["src", "clients/RaftLog.Client"];

    /// <summary>Every source file of the broker and the client, by its path from the root of the repository.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Read(string root) =>
        from folder in Folders
        from file in Directory.EnumerateFiles(Path.Combine(root, folder), "*.cs", SearchOption.AllDirectories)
        let path = Path.GetRelativePath(root, file).Replace('\\', '/')
        where !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal)
        orderby path
        select KeyValuePair.Create(path, File.ReadAllText(file));
}
