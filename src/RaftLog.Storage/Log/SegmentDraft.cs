using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// A replacement segment that is being written under a temporary name. Omitted entries become gaps. Not thread-safe.
/// </summary>
internal sealed class SegmentDraft : IDisposable
{
    private const int BufferBytes = 256 << 10;

    /// <summary>
    /// The draft is synced incrementally, because one gigabyte-sized fsync would delay the fsyncs that producers wait
    /// for.
    /// </summary>
    private const int UnsyncedBytesMax = 8 << 20;

    private readonly SegmentFiles _files;
    private readonly SegmentHeader _header;
    private readonly RewriteMark _mark;
    private readonly int _indexIntervalBytes;
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private IDiskFile? _file;
    private int _buffered;
    private long _writtenBytes = SegmentHeader.Length;
    private long _syncedBytes;
    private LogEntry? _gap;

    /// <param name="files">The log's files.</param>
    /// <param name="first">The first segment that it replaces.</param>
    /// <param name="header">That segment's header.</param>
    /// <param name="indexIntervalBytes">Bytes between two rows of the index.</param>
    public SegmentDraft(SegmentFiles files, Segment first, SegmentHeader header, int indexIntervalBytes)
    {
        _mark = new RewriteMark { Count = unchecked((header.Rewrite?.Count ?? 0) + 1) };
        (_files, _header, _indexIntervalBytes) = (files, header with { Rewrite = _mark }, indexIntervalBytes);
        Segment = new Segment
        {
            FirstIndex = first.FirstIndex,
            BaseOffset = first.BaseOffset,
            PreviousTerm = first.PreviousTerm,
            CreatedTimeMs = first.CreatedTimeMs,
            HasSnapshot = first.HasSnapshot,
            ChainSeed = _header.ChainSeed,
            IsRewritten = true,
        };
        Content = new SegmentContent(Segment);
    }

    public Segment Segment { get; }

    public SegmentContent Content { get; }

    /// <summary>The retention timestamp of the oldest batch; null while the draft has no batch.</summary>
    public long? OldestTimeMs { get; private set; }

    /// <summary>Supplies space on a full disk; null if the draft may not use it.</summary>
    public DiskReserve? Reserve { get; init; }

    /// <summary>True if a full disk abandons the draft instead of failing the write.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The bytes that are on the disk so far.</summary>
    public long FileBytes => _file is null ? 0 : _writtenBytes;

    /// <summary>True after <see cref="Abandon"/>.</summary>
    public bool IsAbandoned { get; private set; }

    private string Path => _files.PathOf(Segment.FirstIndex, SegmentNames.DraftSuffix);

    /// <summary>Created on the first write, so that a small draft without changes never touches the disk.</summary>
    private IDiskFile File => _file ??= _files.Disk.Open(Path, DiskOpenMode.OpenOrCreate);

    public void Add(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        EndGap();
        Encode(entry, payload);
    }

    /// <summary>
    /// Adds an omitted entry to a gap. A gap never spans terms, so that the term of each index stays known (Raft §5.3).
    /// </summary>
    public void AddToGap(in LogEntry entry)
    {
        if (_gap is { } gap && gap.Term == entry.Term && (long)gap.IndexSpan + entry.IndexSpan <= int.MaxValue)
        {
            _gap = gap with
            {
                IndexSpan = gap.IndexSpan + entry.IndexSpan,
                RecordSpan = gap.RecordSpan + entry.RecordSpan,
                AppendTimeMs = Math.Max(gap.AppendTimeMs, entry.AppendTimeMs),
            };
            return;
        }

        EndGap();
        _gap = entry with { Kind = EntryKind.Gap };
    }

    /// <summary>Completes and syncs the file, still under its temporary name, unless it is abandoned.</summary>
    public void Seal()
    {
        EndGap();
        WriteBuffered();
        if (IsAbandoned)
            return;
        Span<byte> header = stackalloc byte[SegmentHeader.Length];
        (_header with { Rewrite = _mark with { NextIndex = Content.LastIndex + 1, Bytes = Content.Bytes } }).Write(
            header
        );
        File.Write(header, 0);

        // An earlier draft may have left a longer file.
        File.SetLength(Content.Bytes);
        File.SyncData();
        Segment.LogicalBytes = Segment.WrittenBytes = Content.Bytes;
        Segment.Index = Content.Index;
        Segment.IndexSamples = SizeEstimate.SampleIndex(Content.Index);
        Segment.CopyTimestamps(Content);
    }

    /// <summary>Transfers ownership of the sealed file to the log. Does no I/O.</summary>
    public SharedFile DetachFile()
    {
        Invariant.Check(_file is not null);
        var shared = new SharedFile(Segment, _file);
        _file = null;
        return shared;
    }

    /// <summary>Deletes the file, unless it was handed over. Called once.</summary>
    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        Abandon();
    }

    /// <summary>Deletes the file, unless it was handed over. Further entries only count towards the size.</summary>
    public void Abandon()
    {
        IsAbandoned = true;
        if (_file is null)
            return;
        _file.Dispose();
        _file = null;
        try
        {
            _files.Disk.DeleteFile(Path);
        }
        catch (DiskException)
        {
            // The next startup deletes the file.
        }
    }

    private void EndGap()
    {
        if (_gap is { } gap)
            Encode(gap, default);
        _gap = null;
    }

    private void Encode(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        // The header may claim that all earlier entries are synced, because the file is fully synced before it is read.
        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        EntryHeader.Write(bytes, entry, payload, syncedIndex: entry.Index - 1, Content.Chain, Segment.ChainSeed);
        var timestampMs = entry.Kind == EntryKind.Data ? BatchFields.MaxTimestamp(payload) : -1;
        if (entry.Kind == EntryKind.Data)
            OldestTimeMs = Math.Min(OldestTimeMs ?? long.MaxValue, timestampMs < 0 ? entry.AppendTimeMs : timestampMs);
        Content.Observe(EntryHeader.Read(bytes), timestampMs, _indexIntervalBytes);
        Buffer(bytes);
        Buffer(payload);
    }

    private void Buffer(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && !IsAbandoned)
        {
            if (_buffered == BufferBytes)
                WriteBuffered();
            var count = Math.Min(bytes.Length, BufferBytes - _buffered);
            bytes[..count].CopyTo(_buffer.AsSpan(_buffered));
            _buffered += count;
            bytes = bytes[count..];
        }
    }

    private void WriteBuffered()
    {
        if (IsAbandoned)
            return;
        try
        {
            if (Reserve is null)
                Write();
            else
                Reserve.RunWithReserve(Write, _buffered, ReservePriority.Command);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Full && IsOptional)
        {
            Abandon();
            return;
        }

        _writtenBytes += _buffered;
        _buffered = 0;
        if (_writtenBytes - _syncedBytes < UnsyncedBytesMax)
            return;
        File.SyncData();
        _syncedBytes = _writtenBytes;

        void Write() => File.Write(_buffer.AsSpan(0, _buffered), _writtenBytes);
    }
}
