using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Admin.Redrive;

/// <summary>
/// Leaves out the letters whose records would make compaction delete a newer, unfinished record. An instance serves one
/// pass over the letters, and reads each compacted partition once.
/// </summary>
/// <remarks>
/// Where an ACL hides a fact, the check assumes the worst: the topic is compacted, or a group has finished nothing.
/// </remarks>
internal sealed class CompactionCheck(IRedriveCluster cluster, string group)
{
    private readonly Dictionary<string, bool> _isCompacted = [];

    /// <summary>
    /// The source offset of each key's newest unfinished record or sent letter. Null for an unchecked partition.
    /// </summary>
    private readonly Dictionary<TopicPartition, Dictionary<string, long>?> _newest = [];

    /// <summary>The compacted topics whose records the operator may not read.</summary>
    private readonly HashSet<string> _unreadable = [];

    /// <summary>The topics that only count as compacted because their <c>cleanup.policy</c> is hidden.</summary>
    private readonly HashSet<string> _assumedCompacted = [];

    /// <summary>The lowest position in each partition, among the group and all share groups.</summary>
    private Dictionary<TopicPartition, long>? _positions;
    private bool _mayLackGroups;

    /// <summary>Also orders the letters of compacted partitions by source offset, so that the newest stays.</summary>
    internal async Task<List<ResolvedLetter>> ApplyAsync(List<ResolvedLetter> results)
    {
        foreach (var result in results)
        {
            if (result is { Problem: null, Letter.Source: { } source } && !_newest.ContainsKey(source))
                _newest[source] = await FindUnfinishedAsync(source);
        }

        return [.. results.OrderBy(result => NewestOf(result) is null ? 0 : OffsetOf(result)).Select(Check)];
    }

    /// <summary>Leaves out a letter whose record would replace a newer record.</summary>
    internal static ResolvedLetter LeaveOut(ResolvedLetter result) =>
        result with
        {
            Problem =
                $"Topic {result.Letter.Source?.Topic} is compacted, so the record would replace a newer record with its key, which may be unfinished. Repeat the command when the topic's queues and the letter's group have passed that record.",
        };

    private Dictionary<string, long>? NewestOf(ResolvedLetter result) =>
        result is { Problem: null, Letter.Source: { } source } ? _newest[source] : null;

    /// <summary>The letters of an earlier topic of the same name are older than all records.</summary>
    private static long OffsetOf(ResolvedLetter result) =>
        result.Letter.SourceOffset + (result.IsOfEarlierTopic ? long.MinValue : 0);

    private ResolvedLetter Check(ResolvedLetter result)
    {
        if (result is not { Problem: null, Letter.Source.Topic: { } topic, Record.Key: { } bytes })
            return result;
        if (_unreadable.Contains(topic))
            return LeaveUnchecked(result, topic, "Read on the topic");
        if (NewestOf(result) is not { } newest)
            return result;
        var (key, offset) = (Convert.ToBase64String(bytes), OffsetOf(result));
        if (newest.GetValueOrDefault(key, offset) > offset)
            return _mayLackGroups || _assumedCompacted.Contains(topic)
                ? LeaveUnchecked(result, topic, "Describe on the cluster and on all share groups")
                : LeaveOut(result);
        newest[key] = offset;
        return result with { CompactionKey = (result.Letter.Source, key) };
    }

    private ResolvedLetter LeaveUnchecked(ResolvedLetter result, string topic, string acl) =>
        result with
        {
            Problem = _assumedCompacted.Contains(topic)
                ? $"If topic {topic} is compacted, the record could replace a newer record with its key. To check that, you need DescribeConfigs on the topic."
                : $"Topic {topic} is compacted, so the record could replace a newer record with its key. To check that, you need {acl}.",
        };

    /// <summary>Returns null if the topic is not compacted, or if the operator may not read it.</summary>
    private async Task<Dictionary<string, long>?> FindUnfinishedAsync(TopicPartition source)
    {
        if (!_isCompacted.TryGetValue(source.Topic, out var isCompacted))
            _isCompacted[source.Topic] = isCompacted = await IsCompactedAsync(source.Topic);
        try
        {
            return isCompacted ? await ReadKeysAsync(source) : null;
        }
        catch (Exception e) when (cluster.ErrorOf(e)?.Code == ErrorCode.TopicAuthorizationFailed)
        {
            _unreadable.Add(source.Topic);
            return null;
        }
    }

    private async Task<bool> IsCompactedAsync(string topic)
    {
        var isCompacted = await cluster.IsCompactedAsync(topic);
        if (isCompacted is null)
            _assumedCompacted.Add(topic);
        return isCompacted ?? true;
    }

    private async Task<Dictionary<string, long>> ReadKeysAsync(TopicPartition source)
    {
        _positions ??= await ReadPositionsAsync();
        var position = _mayLackGroups ? 0 : _positions.GetValueOrDefault(source, long.MaxValue);
        var starts = await cluster.ListOffsetsAsync(source.Topic, LogBound.Start, [source.Partition]);
        var ends = await cluster.ListOffsetsAsync(source.Topic, LogBound.HighWatermark, [source.Partition]);
        starts[source.Partition] = Math.Max(starts[source.Partition], position);
        Dictionary<string, long> newest = [];
        if (starts[source.Partition] >= ends[source.Partition])
            return newest;

        // A record of an open transaction is replaced too, once it is committed.
        await foreach (var record in cluster.ReadAsync(source.Topic, starts, ends, isReadCommitted: false))
        {
            if (record.Key is { } key)
                newest[Convert.ToBase64String(key)] = record.Offset;
        }

        return newest;
    }

    private async Task<Dictionary<TopicPartition, long>> ReadPositionsAsync()
    {
        var positions = await cluster.ListPositionsAsync(group);
        _mayLackGroups = positions is null;
        return (positions ?? [])
            .GroupBy(static each => each.Partition, static each => each.Offset)
            .ToDictionary(static offsets => offsets.Key, static offsets => offsets.Min());
    }
}
