using RaftLog.Primitives;

namespace RaftLog.Storage.Inspection;

/// <summary>An intact entry and its location.</summary>
/// <param name="Entry">The entry, without its payload.</param>
/// <param name="Path">Its segment's file.</param>
/// <param name="Position">The byte at which its header begins.</param>
public readonly record struct StoredEntry(LogEntry Entry, string Path, long Position);
