using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>
/// The replicated delivery state of all share groups in one partition (ADR 0034). Used only on the pump.
/// </summary>
internal sealed class ShareTable
{
    private const int TypicalRangeBytes = 12;

    // Allocated on first use, because most partitions have no share group.
    private Dictionary<string, ShareState>? _groups;
    private Offset _highestCursor;

    internal IEnumerable<KeyValuePair<string, ShareState>> Groups => _groups ?? [];

    /// <summary>The highest state epoch so far. Epochs are not reused after a deletion.</summary>
    internal long LastEpoch { get; private set; }

    /// <summary>True if the partition has ever had a share group.</summary>
    internal bool IsUsed => LastEpoch > 0;

    /// <summary>The approximate size of a checkpoint.</summary>
    internal long SnapshotBytes { get; private set; }

    /// <summary>Applies a command, or the checkpoint from a snapshot.</summary>
    internal void Replay(ReadOnlySpan<byte> bytes)
    {
        var command = ShareCommand.Read(bytes);
        if (command.IsCheckpoint)
            Clear();
        _groups ??= new(StringComparer.Ordinal);
        LastEpoch = command.LastEpoch;
        foreach (var update in command.Updates)
        {
            if (_groups.Remove(update.GroupId, out var state))
                SnapshotBytes -= SizeOf(state);
            if (update.Epoch == 0)
                continue;
            if (state?.Epoch != update.Epoch)
                state = new ShareState(update.Epoch, update.StartOffset);
            state.Apply(update);
            _groups.Add(update.GroupId, state);
            SnapshotBytes += SizeOf(state);
            _highestCursor = Offset.Max(_highestCursor, state.Cursor);
        }
    }

    /// <summary>
    /// Called with the log end offset at the start of a term. A snapshot from a backup can be ahead of its log, and the
    /// new records that reuse those offsets must be delivered.
    /// </summary>
    internal void LimitTo(Offset logEnd)
    {
        if (logEnd >= _highestCursor)
            return;
        (_highestCursor, SnapshotBytes) = (logEnd, 0);
        foreach (var (_, state) in Groups)
        {
            state.Truncate(logEnd);
            SnapshotBytes += SizeOf(state);
        }
    }

    /// <summary>Returns a command that holds the whole state. Equal states give equal bytes.</summary>
    internal byte[] ToCheckpoint() =>
        new ShareCommand(
            IsCheckpoint: true,
            LastEpoch,
            [
                .. Groups
                    .OrderBy(static group => group.Key, StringComparer.Ordinal)
                    .Select(static group => group.Value.ToUpdate(group.Key)),
            ]
        ).ToBytes();

    internal void Clear() => (_groups, _highestCursor, LastEpoch, SnapshotBytes) = (null, Offset.Zero, 0, 0);

    private static long SizeOf(ShareState state) => (state.Unfinished.Ranges.Count + 1L) * TypicalRangeBytes;
}
