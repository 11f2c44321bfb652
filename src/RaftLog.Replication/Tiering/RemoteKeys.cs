using System.Globalization;
using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>The keys of a partition's objects. A name begins with its writer's term, and is never used twice.</summary>
public static class RemoteKeys
{
    internal const string DataSuffix = ".log";
    internal const string PageSuffix = ".page";
    internal const string ManifestSuffix = ".manifest";

    private const int TermDigits = 10;

    /// <summary>Returns the folder that has one subfolder per topic id.</summary>
    public static string TopicsFolder(string backupId) => $"{backupId}/topics/";

    /// <summary>Returns a partition's folder.</summary>
    public static string Folder(string backupId, RaftGroupId group) =>
        $"{TopicsFolder(backupId)}{group.TopicId.ToKafkaString()}/{group.Partition}/";

    /// <summary>Builds a name that sorts by term, and then by <paramref name="number"/>.</summary>
    internal static string Name(Term term, long number, long nonce, string suffix) =>
        $"{term.Value:D10}-{number:D20}-{nonce:x15}{suffix}";

    internal static bool IsManifest(string name) =>
        name.EndsWith(ManifestSuffix, StringComparison.Ordinal) && TermOf(name) is not null;

    /// <summary>Returns the number that <see cref="Name"/> has put after the term; 0 for any other name.</summary>
    internal static long NumberOf(string name) =>
        name.Split('-') is [_, var text, _]
        && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    /// <summary>Returns null for a name that RaftLog did not write.</summary>
    internal static Term? TermOf(string name) =>
        name.Length > TermDigits
        && name[TermDigits] == '-'
        && int.TryParse(name.AsSpan(0, TermDigits), NumberStyles.None, CultureInfo.InvariantCulture, out var term)
            ? new Term(term)
            : null;
}
