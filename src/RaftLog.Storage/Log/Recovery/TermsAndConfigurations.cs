using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>Collects the terms and the Raft configurations of a log, as recovery scans its segments in order.</summary>
internal sealed class TermsAndConfigurations(SegmentFiles files, CorruptionTolerance tolerance)
{
    /// <summary>A configuration below this index may have been unreadable.</summary>
    private LogIndex _unreadEnd;

    public EpochTable Epochs { get; private set; } = EpochTable.Empty;

    public List<ConfigurationEntry> Configurations { get; } = [];

    public void StartAfter(LogSnapshot snapshot, List<EpochStart> rewrittenTerms)
    {
        Epochs = snapshot.Epochs;
        Configurations.AddRange(snapshot.Configurations);

        // A snapshot that was taken before a repair may lack the terms that begin in the repaired range.
        if (rewrittenTerms.Count > 0)
            Epochs = Epochs.WithEarlierStarts(rewrittenTerms.Where(row => row.StartIndex <= snapshot.LastIndex));
    }

    /// <summary>If the first segment has lost its snapshot, its header still has the previous term.</summary>
    public void StartWithoutSnapshot(Segment first)
    {
        if (first.FirstIndex.Value == 1)
            return;
        Epochs = Epochs.With(first.PreviousTerm, first.FirstIndex - 1, first.BaseOffset);
        _unreadEnd = first.FirstIndex;
    }

    /// <summary>Adds the terms and configurations a segment holds.</summary>
    public void Add(SegmentContent content, Segment segment, IDiskFile file)
    {
        foreach (var row in content.Epochs.Rows)
        {
            if (row.Term < Epochs.LastTerm)
            {
                throw LogCorruptException.Of(
                    CorruptionKind.BadEntry,
                    files.Directory,
                    0,
                    row.StartIndex,
                    $"term {row.Term} begins after term {Epochs.LastTerm}"
                );
            }

            Epochs = Epochs.With(row.Term, row.StartIndex, row.StartOffset);
        }

        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        foreach (var position in content.ConfigurationPositions)
        {
            BlockwiseRead.Read(file, bytes, position, out _);
            var header = EntryHeader.Read(bytes);
            var payload = new byte[
                Math.Max(0, Math.Min(header.PayloadLength, content.Bytes - position - EntryHeader.Length))
            ];
            var length = BlockwiseRead.Read(file, payload, position + EntryHeader.Length, out _);
            if (
                length != header.PayloadLength
                || header.Kind != EntryKind.Configuration
                || header.PayloadProblem(payload) is not null
                || !EntryHeader.PassesUnchainedCheck(bytes, segment.ChainSeed)
            )
            {
                _unreadEnd = LogIndex.Max(_unreadEnd, content.LastIndex + 1);
                if (tolerance != CorruptionTolerance.None)
                    continue;
                throw LogCorruptException.Of(
                    CorruptionKind.BadEntry,
                    files.LogPath(segment),
                    position,
                    segment.FirstIndex,
                    "a configuration entry is corrupt"
                );
            }

            Configurations.Add(new ConfigurationEntry(header.Index, payload));
        }
    }

    /// <summary>Adds the term of the entry before a segment, in case corruption hides the start of that term.</summary>
    public void AddTermBefore(Segment segment)
    {
        if (segment.PreviousTerm > Epochs.LastTerm)
            Epochs = Epochs.With(segment.PreviousTerm, segment.FirstIndex - 1, segment.BaseOffset);
    }

    public void TrimTo(Segment first) => Epochs = Epochs.TrimmedTo(first.FirstIndex - 1);

    /// <summary>
    /// True if an unreadable range may hold a configuration entry, and no later configuration was read.
    /// </summary>
    public bool MayLackConfiguration(List<LogCorruption> skippedRanges)
    {
        var end = _unreadEnd;
        foreach (var corruption in skippedRanges)
        {
            if (corruption.MayHideConfiguration)
                end = LogIndex.Max(end, corruption.NextIndex);
        }

        return end > LogIndex.Zero && (Configurations.Count == 0 || Configurations[^1].Index < end);
    }
}
