using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>What the header of a rewritten segment says of the segment itself. The header of the next one still describes the file that was replaced.</summary>
/// <param name="Count">How often a segment of this first index was rewritten. Part of the chain seed, so that nothing of an earlier file fits this one.</param>
/// <param name="NextIndex">The first index of the next segment.</param>
/// <param name="Bytes">The file's length.</param>
internal readonly record struct RewriteMark(uint Count, LogIndex NextIndex, long Bytes);
