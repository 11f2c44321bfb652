using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>A Raft configuration found in the log or in a snapshot. Its bytes are opaque to the log.</summary>
/// <param name="Index">The index of the configuration entry; 0 for the group's initial configuration.</param>
public sealed record ConfigurationEntry(LogIndex Index, ReadOnlyMemory<byte> Bytes);
