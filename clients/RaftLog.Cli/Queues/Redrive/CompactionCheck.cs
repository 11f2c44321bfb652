using RaftLog.Cli.Groups;
using RaftLog.Cli.Status;
using RaftLog.Client.Reading;
using RaftLog.Configs;

namespace RaftLog.Cli.Queues.Redrive;

/// <summary>
/// Leaves out the letters whose records would make compaction delete a newer, unfinished record. An instance serves one
/// pass over the letters, and reads each compacted partition once.
/// </summary>
internal sealed class CompactionCheck(Invocation run, RaftLogClient client, string group)
{
    private readonly Dictionary<string, bool> _isCompacted = [];

    /// <summary>
    /// The source offset of each key's newest unfinished record or sent letter. Null for an unchecked partition.
    /// </summary>
    private readonly Dictionary<TopicPartition, Dictionary<string, long>?> _newest = [];

    /// <summary>The compacted topics whose records or groups the operator may not read.</summary>
    private readonly HashSet<string> _unreadable = [];

    /// <summary>The lowest position in each partition, among the group and all share groups.</summary>
    private Dictionary<TopicPartition, long>? _positions;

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
        if (result is { Problem: null, Letter.Source.Topic: { } topic } && _unreadable.Contains(topic))
            return result with
            {
                Problem =
                    $"Topic {topic} is compacted, so the record could replace a newer record with its key. To check that, you need Read on the topic, and Describe on its groups.",
            };
        if (NewestOf(result) is not { } newest || result.Record.Key is not { } bytes)
            return result;
        var (key, offset) = (Convert.ToBase64String(bytes), OffsetOf(result));
        if (newest.GetValueOrDefault(key, offset) > offset)
            return LeaveOut(result);
        newest[key] = offset;
        return result with { CompactionKey = (result.Letter.Source, key) };
    }

    /// <summary>Returns null if the topic is not compacted, or if the operator lacks the ACLs to check it.</summary>
    private async Task<Dictionary<string, long>?> FindUnfinishedAsync(TopicPartition source)
    {
        try
        {
            if (_isCompacted.TryAdd(source.Topic, false))
            {
                var configs = await client.Admin.DescribeTopicConfigAsync(source.Topic, run.Token);
                var policy = configs.GetValueOrDefault(TopicConfigs.CleanupPolicy).Value;
                _isCompacted[source.Topic] = TopicConfigs.ParseCleanupPolicy(policy).HasFlag(CleanupPolicy.Compact);
            }

            return _isCompacted[source.Topic] ? await ReadKeysAsync(source) : null;
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.TopicAuthorizationFailed)
        {
            if (_isCompacted[source.Topic])
                _unreadable.Add(source.Topic);
            else
                run.Terminal.WriteLines(
                    $"Warning: without DescribeConfigs on topic {source.Topic}, its cleanup.policy is unknown. If it is compacted, these records can replace newer records."
                );
            return null;
        }
    }

    private async Task<Dictionary<string, long>> ReadKeysAsync(TopicPartition source)
    {
        _positions ??= await ReadPositionsAsync();
        var start = Math.Max(await FindAsync(Position.Earliest), _positions.GetValueOrDefault(source, long.MaxValue));
        var end = await FindAsync(Position.End);
        Dictionary<string, long> newest = [];
        if (start >= end)
            return newest;

        // A record of an open transaction is replaced too, once it is committed.
        await using var reader = client.CreateReader(
            source.Topic,
            new ReaderOptions<byte[], byte[]> { Isolation = Isolation.ReadUncommitted }
        );
        await foreach (var record in reader.ReadAsync(At(start), At(end), run.Token))
        {
            if (record.Key is { } key)
                newest[Convert.ToBase64String(key)] = record.Offset;
        }

        return newest;

        Position At(long offset) => Position.AtOffsets(new Dictionary<int, long> { [source.Partition] = offset });

        async Task<long> FindAsync(Position position) =>
            (
                await OffsetLookup.FindAsync(
                    client.Core,
                    source.Topic,
                    position,
                    run.Token,
                    [source.Partition],
                    Isolation.ReadUncommitted
                )
            )[source.Partition];
    }

    private async Task<Dictionary<TopicPartition, long>> ReadPositionsAsync()
    {
        Dictionary<TopicPartition, long> lowest = [];
        foreach (var listed in await ClusterQueries.ListGroupsAsync(run, client.Admin))
        {
            var reader = new GroupDescription { GroupId = listed.GroupId, IsShareGroup = listed.Type == "share" };
            if (!reader.IsShareGroup && reader.GroupId != group)
                continue;
            foreach (var (partition, position) in await new GroupPositions(client.Admin, reader, run.Token).ListAsync())
                lowest[partition] = Math.Min(position?.Offset ?? 0, lowest.GetValueOrDefault(partition, long.MaxValue));
        }

        return lowest;
    }
}
