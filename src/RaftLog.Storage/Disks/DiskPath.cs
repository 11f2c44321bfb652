namespace RaftLog.Storage.Disks;

/// <summary>
/// Helpers for <see cref="IDisk"/> paths, which are relative, use '/' as the separator, and cannot escape the root.
/// </summary>
public static class DiskPath
{
    /// <summary>Returns <paramref name="path"/> when it names a file or folder below the root.</summary>
    /// <exception cref="DiskException">
    /// <see cref="DiskFailure.Access"/>: the path is empty or rooted, or has a component that is empty, '.', '..' or
    /// holds '\', ':' or a control character.
    /// </exception>
    public static string Check(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        var start = 0;
        while (true)
        {
            var slash = path.IndexOf('/', start);
            var part = path.AsSpan(start, (slash < 0 ? path.Length : slash) - start);
            if (part.IsEmpty || part is "." or ".." || HasForbiddenCharacter(part))
                throw InvalidPath(path);
            if (slash < 0)
                return path;
            start = slash + 1;
        }
    }

    /// <summary>Like <see cref="Check"/>, but also accepts the empty string, which means the root.</summary>
    public static string CheckDirectory(string directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        return directory.Length == 0 ? directory : Check(directory);
    }

    /// <summary>The folder <paramref name="path"/> is in; empty for the root.</summary>
    public static string DirectoryOf(string path)
    {
        var slash = path.LastIndexOf('/');
        return slash < 0 ? "" : path[..slash];
    }

    /// <summary>The last part of <paramref name="path"/>.</summary>
    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary><paramref name="name"/> in <paramref name="directory"/>, which may be the root.</summary>
    public static string Combine(string directory, string name) => directory.Length == 0 ? name : $"{directory}/{name}";

    private static bool HasForbiddenCharacter(ReadOnlySpan<char> part)
    {
        foreach (var c in part)
        {
            // A backslash or a drive's colon would mean something else on Windows.
            if (c is '\\' or ':' || char.IsControl(c))
                return true;
        }

        return false;
    }

    private static DiskException InvalidPath(string path) =>
        new(DiskFailure.Access, path, "not a path below the data directory's root");
}
