using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// The header fields with which a rewritten segment describes itself. The next segment's header still describes the
/// replaced file.
/// </summary>
/// <param name="Count">
/// The number of rewrites of this segment. Part of the chain seed, so that data from an earlier version fails
/// validation.
/// </param>
/// <param name="NextIndex">The first index of the next segment.</param>
/// <param name="Bytes">The file's length.</param>
internal readonly record struct RewriteMark(uint Count, LogIndex NextIndex, long Bytes);
