namespace RaftLog.Client.Consuming;

/// <summary>A group's committed offset in one partition.</summary>
/// <param name="Offset">Negative if there is none.</param>
/// <param name="LeaderEpoch">The leader epoch of the record before the offset; negative if unknown.</param>
/// <param name="Metadata">The text that was committed with the offset.</param>
internal sealed record StoredOffset(long Offset, int LeaderEpoch, string? Metadata);
