using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Format;

/// <summary>An entry boundary in a segment, at which reading may start.</summary>
/// <param name="Index">The first index of the entry that begins there.</param>
/// <param name="Offset">Its base offset.</param>
/// <param name="Position">The byte in the file where its header begins.</param>
/// <param name="Chain">The previous header's CRC, which seeds this entry's header CRC.</param>
internal readonly record struct SparseRow(LogIndex Index, Offset Offset, long Position, uint Chain);

/// <summary>A time index row, which marks an increase in the segment's largest timestamp.</summary>
/// <param name="MaxTimestampMs">
/// The largest timestamp of all records in the segment before <paramref name="Index"/>.
/// </param>
/// <param name="Offset">The base offset of the entry at that index.</param>
/// <param name="Index">The index at which a search for a later timestamp may start.</param>
internal readonly record struct TimeRow(long MaxTimestampMs, Offset Offset, LogIndex Index);
