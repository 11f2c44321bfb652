using System.Globalization;
using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// The names of a segment's files, which consist of the segment's first index in 20 digits and a suffix. The base
/// offset is not used, because two segments may have the same base offset but never the same first index.
/// </summary>
internal static class SegmentNames
{
    public const string LogSuffix = ".log";
    public const string IndexSuffix = ".index";
    public const string TimeIndexSuffix = ".timeindex";
    public const string SnapshotSuffix = ".snapshot";

    /// <summary>
    /// A snapshot whose installation is committed. Recovery completes it, regardless of the other files in the folder.
    /// </summary>
    public const string ResetSuffix = ".reset";

    /// <summary>A state saved between segment rolls; valid only if the log holds the state's last entry.</summary>
    public const string StateSuffix = ".state";

    /// <summary>A file being written; meaningless until renamed.</summary>
    public const string TemporarySuffix = ".tmp";

    /// <summary>A rewritten segment that is being written.</summary>
    public const string DraftSuffix = SwapSuffix + TemporarySuffix;

    /// <summary>A complete rewritten segment that will replace the segments whose indexes it covers.</summary>
    public const string SwapSuffix = ".swap";

    private const int Digits = 20;

    public static string Of(LogIndex firstIndex, string suffix) =>
        firstIndex.Value.ToString("D20", CultureInfo.InvariantCulture) + suffix;

    /// <summary>Parses a file name. Returns false if it is not a segment file name with that suffix.</summary>
    public static bool TryParse(string name, string suffix, out LogIndex firstIndex)
    {
        firstIndex = LogIndex.Zero;
        if (name.Length != Digits + suffix.Length || !name.EndsWith(suffix, StringComparison.Ordinal))
            return false;
        if (!long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var value))
            return false;
        firstIndex = new LogIndex(value);
        return value > 0;
    }
}
