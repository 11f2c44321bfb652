using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Admin.Redrive;

/// <summary>Decides which record a letter sends back to its source, or why it sends none.</summary>
/// <param name="topics">The cluster's topics by name.</param>
/// <param name="trusted">The topics that letters may name. A forged letter must not reach any other topic.</param>
/// <param name="allowsRecreated">True if a copy may go to another topic of the same name.</param>
internal sealed class LetterSources(
    IRedriveCluster cluster,
    IReadOnlyDictionary<string, SourceTopic> topics,
    IReadOnlySet<string> trusted,
    bool allowsRecreated
)
{
    /// <summary>Reading through a shorter gap between two offsets is cheaper than another fetch session.</summary>
    private const int GapMax = 1000;

    private readonly Dictionary<TopicPartition, string> _failed = [];

    /// <summary>True to send a copy whose transaction was undecided, and whose original is gone.</summary>
    internal bool AllowsUnknownOutcome { get; init; }

    /// <summary>Leaves out a partition's further letters, each of which would wait for the same timeout.</summary>
    internal void MarkFailed(TopicPartition source, string problem) => _failed[source] = problem;

    /// <summary>Returns one result per letter, in order within each source partition.</summary>
    internal async Task<List<ResolvedLetter>> ResolveAsync(IEnumerable<DeadLetter> letters)
    {
        List<ResolvedLetter> results = [];
        foreach (var partition in letters.GroupBy(static letter => letter.Source))
        {
            var checks = partition.Select(letter => (Letter: letter, Problem: Check(letter))).ToList();
            List<DeadLetter> lookups =
            [
                .. checks.Where(c => c.Problem is null && NeedsOriginal(c.Letter)).Select(static c => c.Letter),
            ];
            Dictionary<long, RawRecord> all = [],
                committed = [];
            var absence = "The original is no longer in its topic.";
            try
            {
                all = await ReadAsync(lookups, isReadCommitted: false);
                committed = await ReadAsync(lookups.FindAll(static l => l.MayBeAborted), isReadCommitted: true);
            }
            catch (Exception e) when (cluster.ErrorOf(e) is { IsRetriable: false } error)
            {
                (all, absence) = ([], $"The original cannot be read: {error.Description}");
            }

            results.AddRange(
                checks.Select(c => c.Problem is null ? Resolve(c.Letter) : new(c.Letter, default, c.Problem))
            );

            ResolvedLetter Resolve(DeadLetter letter)
            {
                var isFound =
                    all.TryGetValue(letter.SourceOffset, out var original)
                    && NeedsOriginal(letter)
                    && letter.MayDescribe(original);
                var isOfEarlierTopic = !isFound && HasOtherTopicId(letter);
                var problem = (isFound, letter) switch
                {
                    _ when isOfEarlierTopic && !(allowsRecreated && letter.HasCopy) =>
                        $"Topic {letter.Source?.Topic} was deleted and created again{(letter.HasCopy ? "; --recreated sends the copy to the new topic" : ", and the letter has no copy")}.",
                    (true, { MayBeAborted: true }) when !committed.ContainsKey(letter.SourceOffset) =>
                        "The record's transaction was aborted, or is not decided yet.",
                    (false, { HasCopy: false }) =>
                        $"The letter has no copy, because errors.deadletterqueue.copy.record.enable was off or the record was already deleted. {absence}",
                    (false, { Transaction: not null }) when !AllowsUnknownOutcome =>
                        $"The outcome of the record's transaction is unknown. {absence} --unknown-outcome sends the copy anyway.",
                    _ => null,
                };
                var record = letter.HasCopy ? letter.Copy() : original;
                return new(letter, problem is null ? letter.WithOrigin(record) : record, problem)
                {
                    IsOfEarlierTopic = isOfEarlierTopic,
                };
            }
        }

        return results;
    }

    internal static uint ChecksumOf(RawRecord record) => Crc32C.Append(Crc32C.Compute(record.Key), record.Value);

    /// <summary>Checks a record that an earlier run has sent. Returns null if the operator may not read it.</summary>
    internal async Task<bool?> IsLostAsync(RedrivenRecord sent)
    {
        if (!topics.TryGetValue(sent.Topic, out var topic))
            return false;
        if (sent.Partition >= topic.HasLeader.Count)
            return true;
        if (!topic.HasLeader.ElementAtOrDefault(sent.Partition))
            return false;
        try
        {
            var (found, end) = await ReadAsync(new(sent.Topic, sent.Partition), [sent.Offset], isReadCommitted: false);
            return sent.IsLost(end, found.TryGetValue(sent.Offset, out var record) ? ChecksumOf(record) : null);
        }
        catch (Exception e) when (cluster.ErrorOf(e) is { IsRetriable: false } error)
        {
            // A redrive of letters that have copies needs no Read on their topic.
            return error.Code == ErrorCode.TopicAuthorizationFailed ? null : false;
        }
    }

    /// <summary>A restore or a mirror changes the id, but keeps the records. The letter's topic must exist.</summary>
    private bool HasOtherTopicId(DeadLetter letter) =>
        letter is { TopicId: { } id, Source: { } source } && id != topics[source.Topic].Id;

    private bool NeedsOriginal(DeadLetter letter) =>
        HasOtherTopicId(letter) ? letter.HasTimestamp : !letter.HasCopy || letter.MayBeAborted;

    private string? Check(DeadLetter letter)
    {
        if (letter.Source is not { } source)
            return "The headers that name the record's topic, partition and offset are malformed.";
        if (letter.Transaction == LetterHeaders.Aborted)
            return "The record's transaction was aborted.";
        if (!topics.TryGetValue(source.Topic, out var topic))
            return $"Topic {source.Topic} does not exist, or you are not authorized to describe it.";
        if (!trusted.Contains(source.Topic))
            return $"The group has no position in topic {source.Topic}; --topic {source.Topic} sends the letter anyway.";
        if (source.Partition >= topic.HasLeader.Count)
            return $"Topic {source.Topic} has no partition {source.Partition}.";
        return !topic.HasLeader[source.Partition]
            ? $"Partition {source.Topic}-{source.Partition} is offline."
            : _failed.GetValueOrDefault(source);
    }

    /// <summary>Reads the originals of letters from one partition, as far as the isolation level shows them.</summary>
    private async Task<Dictionary<long, RawRecord>> ReadAsync(List<DeadLetter> letters, bool isReadCommitted) =>
        letters is [{ Source: { } source }, ..]
            ? (await ReadAsync(source, letters.Select(static l => l.SourceOffset), isReadCommitted)).Found
            : [];

    private async Task<(Dictionary<long, RawRecord> Found, long End)> ReadAsync(
        TopicPartition source,
        IEnumerable<long> wanted,
        bool isReadCommitted
    )
    {
        Dictionary<long, RawRecord> found = [];
        var (start, end) = (
            await FindAsync(LogBound.Start),
            await FindAsync(isReadCommitted ? LogBound.LastStable : LogBound.HighWatermark)
        );
        List<long> offsets = [.. wanted.Where(o => o >= start && o < end).Order()];
        for (var (first, last) = (0, 0); first < offsets.Count; first = ++last)
        {
            while (last + 1 < offsets.Count && offsets[last + 1] - offsets[last] <= GapMax)
                last++;
            await foreach (
                var record in cluster.ReadAsync(
                    source.Topic,
                    At(offsets[first]),
                    At(offsets[last] + 1),
                    isReadCommitted
                )
            )
            {
                if (offsets.BinarySearch(record.Offset) >= 0)
                    found[record.Offset] = record;
            }
        }

        return (found, end);

        Dictionary<int, long> At(long offset) => new() { [source.Partition] = offset };

        async Task<long> FindAsync(LogBound bound) =>
            (await cluster.ListOffsetsAsync(source.Topic, bound, [source.Partition]))[source.Partition];
    }
}

/// <summary>A letter with either the record to send, or the reason that it is left out.</summary>
internal sealed record ResolvedLetter(DeadLetter Letter, RawRecord Record, string? Problem)
{
    /// <summary>Equal for records that replace each other. Null unless the source is known to be compacted.</summary>
    internal (TopicPartition? Source, string Key)? CompactionKey { get; init; }

    /// <summary>True if the topic was created again, and lacks the original.</summary>
    internal bool IsOfEarlierTopic { get; init; }

    /// <summary>The record's offset in its source partition, once it is acknowledged.</summary>
    internal long? SentAt { get; init; }
}
