using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// A quarantined log whose entries the other replicas were proved to have. The proof is part of the folder's name,
/// <c>FOLDER.N.redundant-TERM</c>, so that storing it needs no space.
/// </summary>
/// <param name="Path">The folder in the quarantine.</param>
/// <param name="Directory">The folder of the replica that has replaced the log.</param>
/// <param name="Term">The term of the proof.</param>
public sealed record RedundantLog(string Path, string Directory, Term Term)
{
    private const string Marker = "redundant-";

    /// <summary>Lists the redundant logs; none after an I/O error. Blocks.</summary>
    public static IReadOnlyList<RedundantLog> List(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        try
        {
            return [.. disk.ListDirectories(DataDirectory.QuarantineDirectory).Select(Parse).OfType<RedundantLog>()];
        }
        catch (DiskException)
        {
            return [];
        }
    }

    internal static string SuffixOf(Term? term) => term is null ? "" : $".{Marker}{term}";

    private static RedundantLog? Parse(string name) =>
        name.Split('.') is [.. var directory, _, var last]
        && last.StartsWith(Marker, StringComparison.Ordinal)
        && int.TryParse(last[Marker.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var term)
            ? new(DiskPath.Combine(DataDirectory.QuarantineDirectory, name), string.Join('.', directory), new(term))
            : null;
}
