using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Converts received entries to the form that a witness stores: one gap entry, without records, per run of equal terms
/// (ADR 0012).
/// </summary>
internal sealed class WitnessGaps
{
    private LogEntry[] _gaps = [];

    /// <param name="entries">Well-formed entries.</param>
    /// <param name="offset">
    /// The witness's log end offset. It equals the start offset, because a witness has no records.
    /// </param>
    /// <returns>The gap entries, valid until the next call.</returns>
    public ReadOnlySpan<LogEntry> Of(ReadOnlySpan<LogEntry> entries, Offset offset)
    {
        if (_gaps.Length < entries.Length)
            _gaps = new LogEntry[entries.Length];
        var count = 0;
        foreach (ref readonly var entry in entries)
        {
            if (count > 0 && Continues(_gaps[count - 1], entry))
            {
                _gaps[count - 1] = _gaps[count - 1] with { IndexSpan = _gaps[count - 1].IndexSpan + entry.IndexSpan };
                continue;
            }

            _gaps[count++] = new LogEntry
            {
                Kind = EntryKind.Gap,
                Index = entry.Index,
                IndexSpan = entry.IndexSpan,
                Term = entry.Term,
                BaseOffset = offset,
                AppendTimeMs = entry.AppendTimeMs,
            };
        }

        return _gaps.AsSpan(0, count);
    }

    private static bool Continues(in LogEntry gap, in LogEntry entry) =>
        gap.Term == entry.Term && (long)gap.IndexSpan + entry.IndexSpan <= int.MaxValue;
}
