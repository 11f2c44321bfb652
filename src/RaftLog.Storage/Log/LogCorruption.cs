using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>Describes corruption in a log, for the operator and for the refill from peers.</summary>
/// <param name="Kind">The kind of corruption.</param>
/// <param name="Path">The file concerned.</param>
/// <param name="Position">The file position at which the corruption starts.</param>
/// <param name="Index">The first index that cannot be trusted.</param>
/// <param name="Problem">A one-sentence description.</param>
public sealed record LogCorruption(CorruptionKind Kind, string Path, long Position, LogIndex Index, string Problem)
{
    /// <summary>The first intact index after the corruption; 0 if the extent is unknown.</summary>
    public LogIndex NextIndex { get; init; }

    /// <summary>The first offset whose record cannot be read.</summary>
    public Offset Offset { get; init; }

    /// <summary>
    /// The offset after the last unreadable record. Equals <see cref="Offset"/> if no record is affected or the extent
    /// is unknown.
    /// </summary>
    public Offset EndOffset { get; init; }

    /// <summary>True if the corrupt range may contain a Raft configuration change.</summary>
    public bool MayHideConfiguration { get; init; }

    /// <summary>True if a direct read found the corruption, so other reads may get an intact cached copy.</summary>
    public bool MayBeCachedIntact { get; init; }

    /// <summary>True if an I/O error hides the range, whose entries may therefore be intact.</summary>
    public bool IsUnreadable { get; init; }

    /// <summary>True if the corrupt range contains records.</summary>
    public bool HidesRecords => EndOffset > Offset;

    /// <summary>
    /// The last term whose start is certain, or null if the terms of the corrupt entries are. The range may hide the
    /// start of any later term.
    /// </summary>
    internal Term? LastCertainTerm { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Path} at byte {Position} (index {Index}): {Problem}{(HidesRecords ? $"; offsets {Offset} to {EndOffset - 1} cannot be read" : "")}";
}
