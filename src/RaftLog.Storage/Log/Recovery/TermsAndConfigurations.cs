using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>Collects the terms and the Raft configurations of a log, as recovery scans its segments in order.</summary>
internal sealed class TermsAndConfigurations(SegmentFiles files, CorruptionTolerance tolerance)
{
    /// <summary>The configuration entries that were corrupt or unreadable, each up to its segment's end.</summary>
    private readonly List<LogCorruption> _badEntries = [];

    /// <summary>The configurations below this index were in a snapshot that is lost.</summary>
    private LogIndex _lostSnapshotEnd;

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
        _lostSnapshotEnd = first.FirstIndex;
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
            BlockwiseRead.Read(file, bytes, position, out var hasHeader);
            var header = EntryHeader.Read(bytes);
            var payload = new byte[
                Math.Max(0, Math.Min(header.PayloadLength, content.Bytes - position - EntryHeader.Length))
            ];
            var length = BlockwiseRead.Read(file, payload, position + EntryHeader.Length, out var hasPayload);
            if (
                length != header.PayloadLength
                || header.Kind != EntryKind.Configuration
                || header.PayloadProblem(payload) is not null
                || !EntryHeader.PassesUnchainedCheck(bytes, segment.ChainSeed)
            )
            {
                var corruption = new LogCorruption(
                    CorruptionKind.BadEntry,
                    files.LogPath(segment),
                    position,
                    segment.FirstIndex,
                    "a configuration entry is corrupt"
                );
                if (tolerance == CorruptionTolerance.None)
                    throw new LogCorruptException(corruption);
                _badEntries.Add(
                    corruption with
                    {
                        NextIndex = content.LastIndex + 1,
                        IsUnreadable = !hasHeader || !hasPayload,
                    }
                );
                continue;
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

    /// <summary>True if corruption or a read error may hide the latest configuration.</summary>
    public bool MayHideConfiguration(List<LogCorruption> skippedRanges) =>
        HasNoConfigurationFrom(_lostSnapshotEnd) || RangesHidingConfiguration(skippedRanges).Any();

    /// <summary>Returns the read error that may hide the latest configuration, or null.</summary>
    public LogCorruption? UnreadableConfiguration(List<LogCorruption> skippedRanges) =>
        RangesHidingConfiguration(skippedRanges).FirstOrDefault(static range => range.IsUnreadable) is { } unreadable
            ? unreadable with
            {
                Kind = CorruptionKind.UnreadableEnd,
                Problem =
                    $"a read error at byte {unreadable.Position} may hide a membership change. {BlockwiseRead.Advice}",
            }
            : null;

    /// <summary>Returns the first range whose entries have assumed terms, or null.</summary>
    public LogCorruption? RangeHidingTerm(List<LogCorruption> skippedRanges) =>
        skippedRanges.Find(range => range.LastCertainTerm < Epochs.TermAt(range.NextIndex));

    private IEnumerable<LogCorruption> RangesHidingConfiguration(List<LogCorruption> skippedRanges) =>
        skippedRanges
            .Where(static range => range.MayHideConfiguration)
            .Concat(_badEntries)
            .Where(range => HasNoConfigurationFrom(range.NextIndex));

    private bool HasNoConfigurationFrom(LogIndex index) =>
        index > LogIndex.Zero && (Configurations.Count == 0 || Configurations[^1].Index < index);
}
