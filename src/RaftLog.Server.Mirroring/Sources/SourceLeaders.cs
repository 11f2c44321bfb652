using RaftLog.Client;
using RaftLog.Client.Connections;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>A partition in a request to its leader at the source.</summary>
/// <param name="TopicId">The topic's id at the source; empty if the source has none.</param>
/// <param name="Leader">The leader. Its epoch makes a former or later leader reject the request (KIP-320).</param>
internal sealed record SourcePartition(TopicPartition Name, Guid TopicId, SourceLeader Leader);

/// <summary>
/// Sends a consumer's requests to the source's partition leaders, without retries. All partitions of a request have the
/// same leader. A failed request throws a <see cref="SourceException"/>. Thread-safe.
/// </summary>
internal sealed class SourceLeaders : IDisposable
{
    internal const long Earliest = -2;
    internal const long Latest = -1;

    private const int ConsumerReplicaId = -1;
    private const sbyte ReadCommitted = 1;
    private const short LastVersionWithTopicNames = 12;

    /// <summary>
    /// A fetch lists every partition, so that each response has every log start offset. Waiting for some bytes keeps
    /// such fetches rare.
    /// </summary>
    private const int FetchBytesMin = 64 << 10;

    private readonly ClientCore _client;

    /// <summary>A waiting fetch would delay the other requests on its connection.</summary>
    private readonly ConnectionSet _fetchConnections;

    internal SourceLeaders(ClientCore client) =>
        (_client, _fetchConnections) = (client, new ConnectionSet(client.Services));

    /// <summary>Fetches with <c>read_uncommitted</c>, in the given order.</summary>
    internal Task<PooledResponse<FetchResponse>> FetchAsync(
        IReadOnlyList<(SourcePartition Partition, Offset From, int BytesMax)> fetches,
        int bytesMax,
        int waitMs,
        CancellationToken ct
    ) =>
        FetchAsync(
            new FetchRequest
            {
                MinBytes = FetchBytesMin,
                MaxBytes = bytesMax,
                MaxWaitMs = waitMs,
            },
            fetches,
            ct
        );

    /// <summary>Fetches one batch with <c>read_committed</c>.</summary>
    internal Task<PooledResponse<FetchResponse>> FetchCommittedAsync(
        SourcePartition partition,
        Offset from,
        CancellationToken ct
    ) =>
        FetchAsync(
            new FetchRequest
            {
                MinBytes = 1,
                MaxBytes = 1,
                MaxWaitMs = FetchWait.MsMax,
                IsolationLevel = ReadCommitted,
            },
            [(partition, from, 1)],
            ct
        );

    /// <summary>Asks for the end offset of an earlier leader epoch in each partition.</summary>
    internal async Task<Dictionary<TopicPartition, OffsetForLeaderEpochResponse.EpochEndOffset>> FindEpochEndsAsync(
        IReadOnlyList<(SourcePartition Partition, int Epoch)> queries,
        CancellationToken ct
    )
    {
        var topics =
            from query in queries
            group new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
            {
                Partition = query.Partition.Name.Partition,
                CurrentLeaderEpoch = query.Partition.Leader.Epoch,
                LeaderEpoch = query.Epoch,
            } by query.Partition.Name.Topic into rows
            select new OffsetForLeaderEpochRequest.OffsetForLeaderTopic { Topic = rows.Key, Partitions = [.. rows] };
        var response = await RequestAsync<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            queries[0].Partition,
            new() { ReplicaId = ConsumerReplicaId, Topics = [.. topics] },
            ct
        );
        return response
            .Topics.SelectMany(static topic =>
                topic.Partitions.Select(each => (new TopicPartition(topic.Topic, each.Partition), each))
            )
            .ToDictionary();
    }

    /// <summary>
    /// Asks for the log start offsets (<see cref="Earliest"/>) or high watermarks (<see cref="Latest"/>).
    /// </summary>
    internal async Task<Dictionary<TopicPartition, ListOffsetsResponse.ListOffsetsPartitionResponse>> ListOffsetsAsync(
        IReadOnlyList<SourcePartition> partitions,
        long timestamp,
        CancellationToken ct
    )
    {
        var topics =
            from partition in partitions
            group new ListOffsetsRequest.ListOffsetsPartition
            {
                PartitionIndex = partition.Name.Partition,
                CurrentLeaderEpoch = partition.Leader.Epoch,
                Timestamp = timestamp,
            } by partition.Name.Topic into rows
            select new ListOffsetsRequest.ListOffsetsTopic { Name = rows.Key, Partitions = [.. rows] };
        var request = new ListOffsetsRequest
        {
            ReplicaId = ConsumerReplicaId,
            TimeoutMs = RaftLogClientOptions.BrokerTimeoutMs(_client.Options.CallTimeout),
            Topics = [.. topics],
        };
        var response = await RequestAsync<ListOffsetsRequest, ListOffsetsResponse>(partitions[0], request, ct);
        return response
            .Topics.SelectMany(static topic =>
                topic.Partitions.Select(each => (new TopicPartition(topic.Name, each.PartitionIndex), each))
            )
            .ToDictionary();
    }

    /// <summary>
    /// Calls <see cref="ListOffsetsAsync"/> for partitions with any leaders. Reports a failure for each partition.
    /// </summary>
    internal async Task<Dictionary<TopicPartition, (long Offset, MirrorProblem? Problem)>> ReadOffsetsAsync(
        IEnumerable<SourcePartition> partitions,
        long timestamp,
        CancellationToken ct
    )
    {
        var ends = await Task.WhenAll(
            partitions.GroupBy(static each => each.Leader.Broker).Select(led => ReadAsync([.. led]))
        );
        return ends.SelectMany(static each => each).ToDictionary();

        async Task<List<(TopicPartition, (long, MirrorProblem?))>> ReadAsync(List<SourcePartition> led)
        {
            try
            {
                var rows = await ListOffsetsAsync(led, timestamp, ct);
                return led.ConvertAll(each => (each.Name, EndOf(rows.GetValueOrDefault(each.Name))));
            }
            catch (SourceException e)
            {
                return led.ConvertAll(each => (each.Name, (0L, (MirrorProblem?)e.Problem)));
            }
        }

        static (long, MirrorProblem?) EndOf(ListOffsetsResponse.ListOffsetsPartitionResponse? row) =>
            row is { ErrorCode: ErrorCode.None }
                ? (row.Offset, null)
                : (0, SourceException.Describe(row?.ErrorCode ?? ErrorCode.UnknownServerError, AclOperation.Describe));
    }

    public void Dispose() => _fetchConnections.Dispose();

    private Task<PooledResponse<FetchResponse>> FetchAsync(
        FetchRequest request,
        IReadOnlyList<(SourcePartition Partition, Offset From, int BytesMax)> fetches,
        CancellationToken ct
    ) =>
        SourceException.TranslateAsync(async () =>
        {
            foreach (var (partition, from, partitionBytesMax) in fetches)
            {
                if (request.Topics is not [.., var last] || last.Topic != partition.Name.Topic)
                    request.Topics.Add(last = new() { Topic = partition.Name.Topic, TopicId = partition.TopicId });
                last.Partitions.Add(
                    new()
                    {
                        Partition = partition.Name.Partition,
                        CurrentLeaderEpoch = partition.Leader.Epoch,
                        FetchOffset = from.Value,
                        PartitionMaxBytes = partitionBytesMax,
                    }
                );
            }

            var connection = await _fetchConnections.GetAsync(fetches[0].Partition.Leader.Broker, ct);
            return await connection.CallAsync<FetchRequest, FetchResponse>(
                request,
                _client.Options.RequestTimeout,
                ct,
                versionMax: request.Topics.Exists(static topic => topic.TopicId == Guid.Empty)
                    ? LastVersionWithTopicNames
                    : short.MaxValue
            );
        });

    private Task<TResponse> RequestAsync<TRequest, TResponse>(
        SourcePartition any,
        TRequest request,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse> =>
        SourceException.TranslateAsync(async () =>
        {
            using var response = await _client.Calls.RequestAsync<TRequest, TResponse>(
                any.Leader.Broker,
                request,
                _client.Options.CallTimeout,
                ct
            );
            return response.Body;
        });
}
