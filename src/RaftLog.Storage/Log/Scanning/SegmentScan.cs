using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Scanning;

/// <summary>Builds a segment's summary from its entries or its index files.</summary>
internal static class SegmentScan
{
    /// <summary>Sequential reads of this size let the scan run as fast as the CRC computation.</summary>
    public const int ScanBytes = 1 << 20;

    /// <summary>
    /// The number of entries to search for a segment's first batch. No-ops, configurations and trims may precede it.
    /// </summary>
    private const int EntriesBeforeBatchMax = 64;

    /// <summary>
    /// Adds the following entries to <paramref name="content"/>, up to the end or the first bad entry.
    /// </summary>
    /// <returns>
    /// Whether the scan reached <paramref name="end"/>, and the reader at the stop position. The caller disposes the
    /// reader.
    /// </returns>
    public static (ReadStep Outcome, SegmentReader Reader) Extend(
        SegmentContent content,
        IDiskFile file,
        PayloadPool pool,
        long end,
        LogOptions options
    )
    {
        var reader = new SegmentReader(file, pool, ScanBytes, content.End, content.LastTerm, end);
        while (true)
        {
            var step = reader.Next();
            if (step != ReadStep.Entry)
                return (step, reader);
            if (!reader.LoadPayload(checkCrc: true))
                return (ReadStep.Bad, reader);
            content.Observe(reader.Header, MaxTimestampOf(reader), options.IndexIntervalBytes);
        }
    }

    /// <summary>
    /// Loads a segment's summary from its two index files. Returns null if either is missing or invalid.
    /// </summary>
    public static SegmentContent? LoadIndexFiles(SegmentFiles files, Segment segment)
    {
        var path = files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix);
        if (IndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed) is not { } index)
            return null;
        path = files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix);
        return TimeIndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed) is { } timeRows
            ? new SegmentContent(index, timeRows)
            : null;
    }

    /// <summary>
    /// Summarises a whole segment. Starts from valid index files if <paramref name="useIndexFiles"/> is true, and scans
    /// the entries that they do not cover.
    /// </summary>
    /// <exception cref="LogCorruptException">A written entry is corrupt.</exception>
    public static SegmentContent LoadContent(
        SegmentFiles files,
        PayloadPool pool,
        LogOptions options,
        Segment segment,
        IDiskFile file,
        bool useIndexFiles
    )
    {
        var end = segment.WrittenBytes;
        var content = useIndexFiles ? LoadIndexFiles(files, segment) : null;
        if (content is null || content.Bytes > end)
            content = new SegmentContent(segment);
        var (outcome, reader) = Extend(content, file, pool, end, options);
        using (reader)
        {
            if (outcome == ReadStep.End)
                return content;
            throw LogCorruptException.Of(
                CorruptionKind.BadEntry,
                files.LogPath(segment),
                reader.Position,
                reader.NextIndex,
                reader.Problem
            );
        }
    }

    /// <summary>Summarises a whole segment from its entries alone, skipping corrupt ranges.</summary>
    /// <param name="files">The log's files.</param>
    /// <param name="pool">The buffer pool.</param>
    /// <param name="options">The log's settings.</param>
    /// <param name="file">Its file.</param>
    /// <param name="end">The next segment's first index and offset; null if unknown.</param>
    /// <param name="terms">The known start of each term, which supplies the terms of corrupt entries.</param>
    /// <param name="skippedRanges">Receives the skipped ranges; may be null.</param>
    /// <exception cref="LogCorruptException">An entry has a newer format.</exception>
    public static SegmentContent LoadWhole(
        SegmentFiles files,
        PayloadPool pool,
        LogOptions options,
        Segment segment,
        IDiskFile file,
        SparseRow? end,
        EpochTable terms,
        List<LogCorruption>? skippedRanges = null
    )
    {
        var content = new SegmentContent(segment);
        var rangeFinder = new CorruptRangeFinder(files, pool);
        while (true)
        {
            var (outcome, reader) = Extend(content, file, pool, segment.WrittenBytes, options);
            using (reader)
            {
                if (outcome == ReadStep.End && (end is not { } next || reader.NextIndex >= next.Index))
                    return content;
                if (reader.IsUnsupported)
                    throw LogCorruptException.Of(
                        CorruptionKind.UnsupportedFormat,
                        files.LogPath(segment),
                        reader.Position,
                        reader.NextIndex,
                        reader.Problem
                    );
                var until = end ?? reader.Following with { Position = segment.WrittenBytes };
                var (corruption, nextIntact) = rangeFinder.Examine(segment, file, reader, known: null, until);
                var certain = SkippedTerms.Recover(content, reader, file, nextIntact ?? until, terms);
                skippedRanges?.Add(corruption with { LastCertainTerm = certain });
                content.SkipTo(nextIntact ?? until, isFound: nextIntact is not null && !reader.HasEntry);
                if (nextIntact is null)
                    return content;
            }
        }
    }

    /// <summary>
    /// The largest record timestamp of a segment's first batch before byte <paramref name="end"/>; null when there is
    /// none.
    /// </summary>
    public static long? FirstTimestamp(IDiskFile file, Segment segment, long end)
    {
        Span<byte> bytes = stackalloc byte[EntryHeader.Length + BatchFields.HeaderLength];
        long position = SegmentHeader.Length;
        for (var i = 0; i < EntriesBeforeBatchMax && position < end; i++)
        {
            var length = BlockwiseRead.Read(file, bytes, position, out _);
            if (
                length < EntryHeader.Length
                || !EntryHeader.PassesUnchainedCheck(bytes[..EntryHeader.Length], segment.ChainSeed)
            )
                return null;
            var header = EntryHeader.Read(bytes);
            if (header.Kind == EntryKind.Data)
                return length == bytes.Length ? BatchFields.MaxTimestamp(bytes[EntryHeader.Length..]) : null;
            position += Math.Max(header.EntryLength, EntryHeader.Length);
        }

        return null;
    }

    /// <summary>A loaded batch's largest timestamp; -1 for other kinds.</summary>
    public static long MaxTimestampOf(SegmentReader reader) =>
        reader.Header.Kind == EntryKind.Data ? BatchFields.MaxTimestamp(reader.PayloadSpan) : -1;
}
