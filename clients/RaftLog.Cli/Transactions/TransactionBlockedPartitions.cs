using RaftLog.Client.Reading;

namespace RaftLog.Cli.Transactions;

/// <summary>
/// The partitions where an open transaction blocks a read_committed reader before the end of its range.
/// </summary>
internal sealed record TransactionBlockedPartitions(
    string Topic,
    IReadOnlyList<KeyValuePair<int, long>> LastStableOffsets
)
{
    /// <summary>
    /// The time to wait for open transactions. A transactional topic nearly always has one open, and most complete
    /// quickly.
    /// </summary>
    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    internal string Message =>
        $"{(LastStableOffsets.Count == 1 ? "An open transaction blocks" : "Open transactions block")} read_committed consumers of "
        + $"{Phrases.List(LastStableOffsets.Select(partition => $"{Topic}-{partition.Key} at offset {partition.Value}"))}.";

    internal string Command => $"raftlog txn list --topic {Topic}";

    /// <summary>
    /// Returns null if no transaction is open below <paramref name="ends"/>. That result stays valid, because new
    /// transactions start at higher offsets.
    /// </summary>
    internal static async Task<TransactionBlockedPartitions?> FindAsync(
        RaftLogClient client,
        string topic,
        IReadOnlyDictionary<int, long> ends,
        CancellationToken ct
    )
    {
        if (ends.Count == 0)
            return null;
        var stable = await OffsetLookup.FindAsync(
            client.Core,
            topic,
            Position.End,
            ct,
            [.. ends.Keys],
            Isolation.ReadCommitted
        );
        List<KeyValuePair<int, long>> blocked =
        [
            .. stable
                .Where(partition => partition.Value < ends[partition.Key])
                .OrderBy(static partition => partition.Key),
        ];
        return blocked.Count == 0 ? null : new TransactionBlockedPartitions(topic, blocked);
    }

    /// <summary>Like <see cref="FindAsync"/>, but first waits briefly for open transactions to complete.</summary>
    internal static async Task<TransactionBlockedPartitions?> FindAfterWaitingAsync(
        RaftLogClient client,
        string topic,
        IReadOnlyDictionary<int, long> ends,
        CancellationToken ct
    )
    {
        var began = TimeProvider.System.GetTimestamp();
        while (await FindAsync(client, topic, ends, ct) is { } blocked)
        {
            if (TimeProvider.System.GetElapsedTime(began) >= CompletionTimeout)
                return blocked;
            await Task.Delay(PollInterval, ct);
        }

        return null;
    }
}
