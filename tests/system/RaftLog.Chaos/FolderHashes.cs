using System.Security.Cryptography;

namespace RaftLog.Chaos;

/// <summary>Hashes the content of every file in a directory, except the lock file.</summary>
internal static class FolderHashes
{
    internal static SortedDictionary<string, string> Of(string folder)
    {
        var picture = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            if (Path.GetFileName(file) != ".lock")
                picture[Path.GetRelativePath(folder, file)] = Convert.ToHexString(
                    SHA256.HashData(File.ReadAllBytes(file))
                );
        }

        return picture;
    }

    /// <summary>Describes the differences between two sets of hashes; empty if they are equal.</summary>
    internal static string Difference(
        SortedDictionary<string, string> before,
        SortedDictionary<string, string> after
    ) =>
        string.Join(
            ", ",
            before
                .Keys.Except(after.Keys)
                .Select(f => $"{f} is gone")
                .Concat(after.Keys.Except(before.Keys).Select(f => $"{f} is new"))
                .Concat(
                    before
                        .Where(f => after.TryGetValue(f.Key, out var hash) && hash != f.Value)
                        .Select(f => $"{f.Key} changed")
                )
        );

    internal static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
