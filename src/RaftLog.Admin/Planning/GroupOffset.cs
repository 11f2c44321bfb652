namespace RaftLog.Admin.Planning;

/// <summary>A group's position in one partition.</summary>
/// <param name="Offset">The committed offset, or a share group's start offset.</param>
/// <param name="Unfinished">
/// A share group's unfinished records. It finishes records in any order, so some above the offset may be finished.
/// </param>
internal sealed record GroupOffset(long Offset, long? Unfinished = null);
