using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Reads consecutive closed segments and writes their retained entries into one draft. Not thread-safe.
/// </summary>
internal sealed class SegmentMerge(SegmentFiles files, RaftGroupId group, LogOptions options, LogServices services)
    : ISegmentReplacement,
        IDisposable
{
    /// <summary>
    /// The maximum number of source segments per merge. Writes to the log are blocked while the files of the source
    /// segments are deleted.
    /// </summary>
    private const int SourcesMax = 128;

    private const int ReadBytes = 256 << 10;

    /// <summary>
    /// A source segment of at least this size stays open until after the swap, so that freeing its disk blocks on close
    /// does not block writes.
    /// </summary>
    private const int LargeFileBytes = 8 << 20;

    private readonly List<Segment> _sources = [];
    private readonly List<IDiskFile> _largeFiles = [];
    private IDiskFile? _smallFile;
    private SegmentReader? _reader;
    private SegmentDraft? _draft;
    private Segment? _next;

    public IReadOnlyList<Segment> Sources => _sources;

    // _next is not null once the first source segment has been opened.
    public Segment Next => _next!;

    // _draft is not null once the first source segment has been opened.
    public SegmentDraft Draft => _draft!;

    /// <summary>True if the draft differs from its source segments, so that replacing them is worthwhile.</summary>
    public bool HasChanges { get; private set; }

    // _reader is not null while a source segment is open.
    private SegmentReader Reader => _reader!;

    /// <summary>
    /// True if the next segment should be merged into this draft. The next segment's compacted size is not known yet,
    /// so a small draft accepts a segment of any size. Otherwise every full segment would leave a separate file,
    /// however small.
    /// </summary>
    /// <param name="spanMs">
    /// The maximum timestamp span of a draft. Retention deletes a segment only when its newest record has expired.
    /// </param>
    public bool HasRoomForNext(long spanMs) =>
        _sources.Count < SourcesMax
        && (
            Draft.Content.Bytes <= options.SegmentBytes / 4
            || Draft.Content.Bytes + Next.WrittenBytes <= options.SegmentBytes
        )
        && (Draft.OldestTimeMs is not { } oldestMs || Next.NewestTimeMs(long.MaxValue) - oldestMs <= spanMs);

    /// <summary>Starts reading <paramref name="source"/>, whose successor is <paramref name="next"/>.</summary>
    public void Open(Segment source, Segment next)
    {
        CloseSource();
        _sources.Add(source);
        _next = next;
        HasChanges |= _sources.Count > 1;
        var path = files.LogPath(source);
        var file = files.Disk.Open(path, DiskOpenMode.Read);
        if (source.WrittenBytes >= LargeFileBytes)
            _largeFiles.Add(file);
        else
            _smallFile = file;
        _reader = new SegmentReader(
            file,
            services.Pool,
            ReadBytes,
            source.Start,
            source.PreviousTerm,
            source.WrittenBytes
        );
        if (_draft is not null)
            return;
        var header = SegmentHeader.TryRead(file, group, out _, out var problem)
            ?? throw LogCorruptException.Of(CorruptionKind.BadSegmentHeader, path, 0, source.FirstIndex, problem);
        _draft = new SegmentDraft(files, source, header, options.IndexIntervalBytes)
        {
            Reserve = services.Reserve,
            IsOptional = true,
        };
    }

    /// <summary>Filters the open source's next entry into the draft.</summary>
    /// <returns>The entry's length in bytes; 0 at the end of the source.</returns>
    /// <exception cref="LogCorruptException">
    /// The entry is corrupt. Replacing it with a gap would hide the data loss.
    /// </exception>
    public long Take(EntryFilter filter)
    {
        var reader = Reader;
        var step = reader.Next();
        if (step == ReadStep.End && reader.NextIndex == Next.FirstIndex && reader.NextOffset == Next.BaseOffset)
            return 0;
        if (step != ReadStep.Entry || !reader.LoadPayload(checkCrc: true))
            throw new LogCorruptException(DescribeCorruption());
        var entry = reader.Header.ToEntry(null);
        if (entry.Kind is EntryKind.NoOp or EntryKind.Gap)
            Draft.AddToGap(entry);
        else if (entry.Kind == EntryKind.Configuration)
            Draft.Add(entry, reader.PayloadSpan);
        else
            ApplyFilter(entry, reader.PayloadSpan, filter);
        return reader.Header.EntryLength;
    }

    public void CloseSource()
    {
        _reader?.Dispose();
        _smallFile?.Dispose();
        (_reader, _smallFile) = (null, null);
    }

    public void Dispose()
    {
        CloseSource();
        foreach (var file in _largeFiles)
            file.Dispose();
        _draft?.Dispose();
    }

    private void ApplyFilter(in LogEntry entry, ReadOnlySpan<byte> payload, EntryFilter filter)
    {
        var action = filter(entry, payload, out var replacement);
        HasChanges |= action != EntryAction.Keep;
        if (action == EntryAction.Replace)
            Invariant.Check(
                entry.Kind == EntryKind.Data
                    && BatchFields.MatchesEntry(entry, replacement)
                    && BatchFields.CrcMatches(replacement)
            );
        if (action == EntryAction.Drop)
            Draft.AddToGap(entry);
        else
            Draft.Add(entry, action == EntryAction.Replace ? replacement : payload);
    }

    private LogCorruption DescribeCorruption()
    {
        var (source, reader) = (_sources[^1], Reader);
        if (reader.IsUnsupported)
            return new LogCorruption(
                CorruptionKind.UnsupportedFormat,
                files.LogPath(source),
                reader.Position,
                reader.NextIndex,
                reader.Problem
            );
        var end = Next.Start with { Position = source.WrittenBytes };
        return new CorruptRangeFinder(files, services.Pool)
            .Examine(source, _smallFile ?? _largeFiles[^1], reader, known: null, end)
            .Corruption;
    }
}
