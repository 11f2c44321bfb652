using RaftLog.Client.Reading;
using Phrases = RaftLog.Server.AdminApi.Explaining.Phrases;

namespace RaftLog.Cli.Transactions;

/// <summary>The partitions in which an open transaction keeps a reader of committed records from the end of its range.</summary>
/// <param name="Topic">Whose partitions.</param>
/// <param name="From">The last stable offset of each.</param>
internal sealed record HeldBack(string Topic, IReadOnlyList<KeyValuePair<int, long>> From)
{
    /// <summary>A topic that is written in transactions has one open at almost any moment, and most of them end at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    internal string Sentence => $"{(From.Count == 1 ? "An open transaction holds" : "Open transactions hold")} back "
        + $"{Phrases.List(From.Select(partition => $"{Topic}/{partition.Key} from offset {partition.Value} on"))}.";

    internal string Command => $"raftlog txn list --topic {Topic}";

    /// <summary>Null when all before the <paramref name="ends"/> is decided. That stays so: a later transaction begins behind them.</summary>
    internal static async Task<HeldBack?> FindAsync(RaftLogClient client, string topic, IReadOnlyDictionary<int, long> ends, CancellationToken ct)
    {
        if (ends.Count == 0) return null;
        var stable = await OffsetLookup.FindAsync(client, topic, Position.End, ct, [.. ends.Keys], Isolation.ReadCommitted);
        List<KeyValuePair<int, long>> held = [.. stable.Where(partition => partition.Value < ends[partition.Key]).OrderBy(static partition => partition.Key)];
        return held.Count == 0 ? null : new HeldBack(topic, held);
    }

    /// <summary>As <see cref="FindAsync"/>, of the transactions that do not end soon.</summary>
    internal static async Task<HeldBack?> FindLastingAsync(RaftLogClient client, string topic, IReadOnlyDictionary<int, long> ends, CancellationToken ct)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (await FindAsync(client, topic, ends, ct) is { } held)
        {
            if (TimeProvider.System.GetElapsedTime(began) >= Patience) return held;
            await Task.Delay(LookInterval, ct);
        }

        return null;
    }
}
