using System.Collections.Immutable;
using System.Text;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Metadata;

/// <summary>The records and transactions that the unclean election of a log may lose.</summary>
public sealed record ElectionLoss(ReplicaLog Log)
{
    /// <summary>The warning for <see cref="MayLackCommits"/>.</summary>
    public const string CompactedCommits =
        "Older commits cannot be listed, because the coordinators have compacted their logs.";

    /// <summary>The UTF-8 bytes of one list. A message has up to four, and must fit into a Kafka string.</summary>
    private const int ListBytesMax = 7000;

    private const int IdLengthMax = 200;

    /// <summary>The reason that the election must not run, with the next step; otherwise null.</summary>
    public string? Objection { get; init; }

    /// <summary>The end of the log; null if its broker has not described it.</summary>
    public SurvivingLog? Tail { get; init; }

    /// <summary>The coordinators' decisions that the log lacks.</summary>
    public IReadOnlyList<MissingMarker> Markers { get; init; } = [];

    /// <summary>The partitions of the transaction coordinators that did not respond.</summary>
    public IReadOnlyList<int> UnavailableCoordinators { get; init; } = [];

    /// <summary>True if <see cref="Markers"/> may lack commits that compaction has removed.</summary>
    public bool MayLackCommits { get; init; }

    /// <summary>The offset below which the log has the same records as the lost replicas.</summary>
    internal Offset SharedEnd => Tail is null ? Log.End : Offset.Min(Log.End, new(Tail.CommittedEnd));

    internal ImmutableSortedDictionary<Offset, TransactionMarker> Outcomes =>
        ImmutableSortedDictionary<Offset, TransactionMarker>.Empty.SetItems(
            from each in Markers
            where each.FirstOffset is not null
            select KeyValuePair.Create(new Offset(each.FirstOffset.GetValueOrDefault()), each.Marker)
        );

    private IEnumerable<UnmarkedTransaction> Unknown =>
        Tail?.Open.ExceptBy(Markers.Select(static each => each.FirstOffset), static each => each.FirstOffset) ?? [];

    /// <summary>Returns a sentence that names the committed transactions; null if there are none.</summary>
    public static string? DescribeCommits(IEnumerable<MissingMarker> markers) =>
        IdsOf(markers, ControlRecordType.Commit) is [_, ..] ids
            ? $"These transactional ids have committed transactions that may lack records: {ids}."
            : null;

    /// <summary>Returns a sentence that names the coordinators; null if there are none.</summary>
    public static string? DescribeUnavailable(IReadOnlyList<int> coordinators) =>
        coordinators.Count > 0
            ? $"The transactions of these unavailable coordinators cannot be listed: {NamesOf(coordinators)}."
            : null;

    /// <summary>Returns an objection if an unavailable coordinator may have committed an open transaction.</summary>
    public string? FindMissingOutcome() =>
        UnavailableCoordinators.Count > 0 && Unknown.FirstOrDefault() is { } open
            ? $"The transaction at offset {open.FirstOffset} may be committed, but these coordinators are unavailable: {NamesOf(UnavailableCoordinators)}. Elect them too, with --all. To abort the transaction instead, add --force."
            : null;

    /// <summary>Returns the consequences for clients and transactions, as sentences; empty if there are none.</summary>
    internal string DescribeConsequences(string topic) =>
        string.Join(
            ' ',
            topic switch
            {
                TopicNames.ConsumerOffsets =>
                [
                    "A group whose first commits are among them follows auto.offset.reset, and can skip records.",
                    .. DescribeTransactions(),
                ],
                TopicNames.TransactionState =>
                [
                    "Its transactional producers must restart.",
                    Tail is null
                        ? "A transaction that began among those records hangs: find it with 'raftlog txn list --topic TOPIC'."
                        : "A transaction whose outcome is among them is aborted where it is still open.",
                    "The commits among them cannot be listed, so any partition that has lost records may lack committed output.",
                ],
                TopicNames.Schemas =>
                [
                    "The newest schemas may be among them. Records with a lost schema id cannot be decoded, so restart the producers that register schemas.",
                ],
                _ => DescribeTransactions(),
            }
        );

    private static string NamesOf(IEnumerable<int> coordinators) =>
        List(coordinators.Select(static each => $"{TopicNames.TransactionState}-{each}"));

    private static string IdsOf(IEnumerable<MissingMarker> markers, ControlRecordType type) =>
        List(
            markers
                .Where(each => each.Marker.Type == type)
                .Select(static each => each.TransactionalId)
                .Order(StringComparer.Ordinal)
        );

    private static string List(IEnumerable<string> items)
    {
        var all = items.Distinct().Select(static each => each[..Math.Min(each.Length, IdLengthMax)]).ToList();
        var bytes = 0;
        var listed = all.TakeWhile(each => (bytes += Encoding.UTF8.GetByteCount(each) + 2) <= ListBytesMax).ToList();
        return string.Join(", ", listed) + (all.Count > listed.Count ? $" and {all.Count - listed.Count} more" : "");
    }

    private IEnumerable<string> DescribeTransactions()
    {
        if (Tail is null)
            yield return "Transactions that are open at that offset are aborted, with their earlier records.";
        if (DescribeCommits(Markers) is { } commits)
            yield return commits;
        if (MayLackCommits)
            yield return CompactedCommits;
        if (IdsOf(Markers, ControlRecordType.Abort) is [_, ..] aborted)
            yield return $"These transactional ids have transactions that are aborted: {aborted}.";
        if (
            List(Unknown.Select(static each => $"producer {each.ProducerId} at offset {each.FirstOffset}"))
            is [_, ..] unknown
        )
            yield return $"These transactions are aborted here because no coordinator knows them, and may be committed elsewhere: {unknown}.";
        if (DescribeUnavailable(UnavailableCoordinators) is { } unavailable)
            yield return unavailable;
    }
}
