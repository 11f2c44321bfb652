using RaftLog.Admin.Redrive;
using RaftLog.Admin.Status;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Status;
using RaftLog.Client.Admin;
using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;
using RaftLog.Configs;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Cli.Queues;

/// <summary>Makes the calls of a redrive with the CLI's client.</summary>
internal sealed class ClientRedriveCluster(Invocation run, RaftLogClient client) : IRedriveCluster, IAsyncDisposable
{
    private readonly AdminCalls _calls = new(client.Core);
    private readonly Dictionary<CompressionCodec, Producer<byte[]?, byte[]?>> _producers = [];
    private Coordinator? _coordinator;

    public TimeProvider Time => client.Core.Time;

    public CancellationToken Token => run.Token;

    public async ValueTask DisposeAsync()
    {
        foreach (var producer in _producers.Values)
            await producer.DisposeAsync();
    }

    public CallError? ErrorOf(Exception exception) =>
        exception is RaftLogException e ? new(e.ErrorCode, e.Problem.Description, e.IsRetriable) : null;

    public void Report(string message, bool isWarning)
    {
        if (isWarning)
            run.Terminal.WriteLines(message);
        else
            run.Terminal.WriteInfo(message);
    }

    public Task<Dictionary<int, long>> ListOffsetsAsync(string topic, LogBound bound, int[]? partitions = null) =>
        OffsetLookup.FindAsync(
            client.Core,
            topic,
            bound == LogBound.Start ? Position.Earliest : Position.End,
            Token,
            partitions?.ToList(),
            IsolationOf(bound == LogBound.LastStable)
        );

    public async IAsyncEnumerable<RawRecord> ReadAsync(
        string topic,
        Dictionary<int, long> starts,
        Dictionary<int, long> ends,
        bool isReadCommitted
    )
    {
        await using var reader = client.CreateReader(
            topic,
            new ReaderOptions<byte[], byte[]> { Isolation = IsolationOf(isReadCommitted) }
        );
        await foreach (var r in reader.ReadAsync(Position.AtOffsets(starts), Position.AtOffsets(ends), Token))
            yield return new(r.Topic, r.Partition, r.Offset, r.Timestamp, r.Key, r.Value, r.Headers);
    }

    public async Task<long> SendAsync(TopicPartition partition, RawRecord record, CompressionCodec codec)
    {
        if (!_producers.TryGetValue(codec, out var producer))
            _producers[codec] = producer = client.CreateProducer<byte[]?, byte[]?>(new() { Compression = codec });
        var options = new RecordOptions { Partition = partition.Partition, Headers = record.Headers };
        return (await producer.SendAsync(partition.Topic, record.Key, record.Value, options, Token)).Offset;
    }

    public Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListCommitsAsync(string group) =>
        new GroupCommits(client, group).ListAsync(Token);

    public Task CommitAsync(
        string group,
        (string Id, int Epoch) member,
        Dictionary<TopicPartition, (long Offset, string Metadata)> offsets
    ) =>
        new GroupAdmin(client.Core, _calls).CommitAsync(
            group,
            new CommitIdentity(member.Id, member.Epoch),
            offsets,
            Token
        );

    public async Task<int> HeartbeatAsync(ConsumerGroupHeartbeatRequest request, CancellationToken cancellationToken)
    {
        var response = await _calls.ReadCoordinatorAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            _calls.NewDeadline($"Locking group {request.GroupId}"),
            _coordinator ??= new(client.Core, request.GroupId),
            request,
            static r => AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage, RedriveLock.AdviceFor(r.ErrorCode)),
            cancellationToken
        );
        return response.MemberEpoch;
    }

    public async Task<bool?> IsCompactedAsync(string topic)
    {
        try
        {
            var configs = await client.Admin.DescribeTopicConfigAsync(topic, Token);
            var policy = configs.GetValueOrDefault(TopicConfigs.CleanupPolicy).Value;
            return TopicConfigs.ParseCleanupPolicy(policy).HasFlag(CleanupPolicy.Compact);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.TopicAuthorizationFailed)
        {
            return (await LiveStatus.ReadAsync(client.Admin, new StatusQuery(topic), Token))?.CompactedTopics?.Contains(
                topic
            );
        }
    }

    public async Task<List<(TopicPartition Partition, long Offset)>?> ListPositionsAsync(string group)
    {
        if (!await ListsAllGroupsAsync())
            return null;
        List<(TopicPartition, long)> positions = [];
        try
        {
            foreach (var listed in await ClusterQueries.ListGroupsAsync(run, client.Admin))
            {
                var reader = new GroupDescription { GroupId = listed.GroupId, IsShareGroup = listed.Type == "share" };
                if (!reader.IsShareGroup && reader.GroupId != group)
                    continue;
                foreach (var (name, position) in await new GroupPositions(client.Admin, reader, Token).ListAsync())
                    positions.Add((name, position?.Offset ?? 0));
            }
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupAuthorizationFailed)
        {
            return null;
        }

        return positions;
    }

    private static Isolation IsolationOf(bool isReadCommitted) =>
        isReadCommitted ? Isolation.ReadCommitted : Isolation.ReadUncommitted;

    /// <summary>Without Describe on the cluster, ListGroups silently omits groups.</summary>
    private async Task<bool> ListsAllGroupsAsync()
    {
        var cluster = await _calls.ReadAnyAsync<DescribeClusterRequest, DescribeClusterResponse>(
            _calls.NewDeadline("Describing the cluster"),
            new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true },
            static response => AdminCalls.ProblemOf(response.ErrorCode, response.ErrorMessage),
            Token
        );
        return !OperationBits.Deny(cluster.ClusterAuthorizedOperations, AclOperation.Describe);
    }
}
