using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>Lets recovery read a segment whose header is corrupt.</summary>
/// <param name="files">The log's files.</param>
/// <param name="group">The log's group.</param>
/// <param name="segments">The log's segments, in order.</param>
/// <param name="checkpoint">The log's checkpoint, if it has one.</param>
internal readonly struct HeaderReconstruction(
    SegmentFiles files,
    RaftGroupId group,
    IReadOnlyList<Segment> segments,
    LogCheckpoint? checkpoint
)
{
    /// <summary>The seed of a log's first segment as it was created, which depends only on the group.</summary>
    private uint FirstSegmentSeed =>
        new SegmentHeader
        {
            Group = group,
            FirstIndex = new LogIndex(1),
            BaseOffset = Offset.Zero,
            PreviousTerm = Term.Zero,
            PreviousChain = 0,
            CreatedTimeMs = 0,
        }.ChainSeed;

    /// <summary>
    /// Reconstructs a corrupt segment header from the segment's first entry, index file, snapshot and neighbours.
    /// Returns null if the base offset cannot be determined, or if a read error hides the chain seed.
    /// </summary>
    /// <param name="position">The segment's position in the list.</param>
    /// <param name="file">The segment's file.</param>
    /// <param name="fallbackTerm">The previous term if no file records it.</param>
    /// <param name="isHeaderReadable">False if the header had a read error.</param>
    /// <param name="chainSeed">The seed of the segment's CRC chain; 0 if unknown.</param>
    internal SegmentHeader? Reconstruct(
        int position,
        IDiskFile file,
        Term fallbackTerm,
        bool isHeaderReadable,
        out uint chainSeed
    )
    {
        var first = segments[position].FirstIndex;
        var snapshot = new SnapshotReader(files, group).Read(
            files.PathOf(first, SegmentNames.SnapshotSuffix),
            first,
            out _
        );
        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        var isRead = BlockwiseRead.Read(file, bytes, SegmentHeader.Length, out var isComplete) == bytes.Length;
        var entry = EntryHeader.Read(bytes);
        chainSeed = Crc32C.SeedOf(entry.HeaderCrc, bytes[4..]);
        var isValid =
            isRead
            && entry.Version == EntryHeader.CurrentVersion
            && entry.Index == first
            && EntryHeader.PassesUnchainedCheck(bytes, chainSeed);

        // Do not derive the seed from a corrupt entry: that seed would make the entry pass its CRC check.
        if (!isValid)
            chainSeed = IndexFile.TryReadChainSeed(files.Disk, files.PathOf(first, SegmentNames.IndexSuffix), first)
                ?? 0;

        // Without the seed, intact entries fail their CRC check, and the last segment is truncated as a torn tail.
        if (chainSeed == 0 && !(isHeaderReadable && isComplete))
            return null;
        if (chainSeed == 0 && first.Value == 1)
            chainSeed = FirstSegmentSeed;
        var before =
            position > 0
            && SegmentScan.LoadIndexFiles(files, segments[position - 1]) is { } hints
            && hints.LastIndex + 1 == first
                ? hints
                : null;
        var baseOffset =
            isValid ? entry.BaseOffset
            : first.Value == 1 ? Offset.Zero
            : snapshot?.EndOffset ?? before?.EndOffset ?? OffsetAfter(position);
        return baseOffset is not { } known
            ? null
            : new SegmentHeader
            {
                Group = group,
                FirstIndex = first,
                BaseOffset = known,
                PreviousTerm = snapshot?.LastTerm ?? before?.LastTerm ?? fallbackTerm,
                PreviousChain = 0,
                CreatedTimeMs = 0,
                IsWithoutSnapshot = snapshot is null && position > 0,
                IsReconstructed = true,
            };
    }

    /// <summary>
    /// Returns the end offset of a completely unreadable segment, to be used as its base offset; null if unknown.
    /// </summary>
    private Offset? OffsetAfter(int position)
    {
        if (position + 1 == segments.Count)
            return checkpoint is { } synced && synced.SyncedIndex >= segments[position].FirstIndex
                ? synced.EndOffset
                : null;
        using var file = files.Disk.Open(files.LogPath(segments[position + 1]), DiskOpenMode.Read);
        return SegmentHeader.TryRead(file, group, out _, out _)?.BaseOffset;
    }
}
