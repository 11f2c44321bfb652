using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Decides whether a segment rewrite keeps, replaces or drops a batch or command. Called once per entry, in log order.
/// </summary>
/// <param name="entry">The entry, without its payload.</param>
/// <param name="payload">The payload's bytes, valid during the call only.</param>
/// <param name="replacement">
/// For <see cref="EntryAction.Replace"/>: a whole batch with the same base offset, leader epoch and last offset delta.
/// Copied before the next call.
/// </param>
public delegate EntryAction EntryFilter(
    in LogEntry entry,
    ReadOnlySpan<byte> payload,
    out ReadOnlySpan<byte> replacement
);
