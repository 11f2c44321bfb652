using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>Called for each entry of a scan.</summary>
/// <param name="entry">The entry, without its payload.</param>
/// <param name="payload">The payload's bytes, valid during the call only.</param>
/// <returns>False to stop before this entry.</returns>
public delegate bool EntryScanner(in LogEntry entry, ReadOnlySpan<byte> payload);
