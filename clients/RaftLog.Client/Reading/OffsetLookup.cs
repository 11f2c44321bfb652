using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Reading;

/// <summary>Resolves positions to offsets by querying the partition leaders.</summary>
internal static class OffsetLookup
{
    /// <summary>Resolves a position in the given partitions of a topic, or in all of them.</summary>
    /// <exception cref="RaftLogException">
    /// The topic does not exist, or a partition had no leader within the call timeout.
    /// </exception>
    internal static async Task<Dictionary<int, long>> FindAsync(
        ClientCore client,
        string topic,
        Position position,
        CancellationToken ct,
        List<int>? partitions = null,
        Isolation isolation = Isolation.ReadUncommitted
    )
    {
        var view = partitions is null
            ? await client.Metadata.GetCurrentTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false)
            : await client.Metadata.GetTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false);

        // Another client may have added a partition that the cached topic lacks.
        if (partitions is not null && position.Offsets?.Keys.Any(p => p >= view.Partitions.Length) == true)
            view = await client.Metadata.GetCurrentTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false);
        var wanted = partitions ?? [.. Enumerable.Range(0, view.Partitions.Length)];
        if (position.Offsets is not null)
        {
            foreach (var partition in position.Offsets.Keys)
                CheckExists(client, view, partition);
            var all = new Dictionary<int, long>(position.Offsets);
            List<int> rest = position.Others is null ? [] : [.. wanted.Where(p => !all.ContainsKey(p))];
            if (rest.Count == 0)
                return all;
            // Others is not null: otherwise the list of remaining partitions would be empty.
            foreach (
                var (partition, offset) in await FindAsync(client, topic, position.Others!, ct, rest, isolation)
                    .ConfigureAwait(false)
            )
                all.TryAdd(partition, offset);
            return all;
        }

        var found = await RequestAsync(client, topic, wanted, position.Timestamp, isolation, ct).ConfigureAwait(false);

        // If no record is at or after the timestamp, use the end offset.
        var missing = found.Where(static f => f.Value < 0).Select(static f => f.Key).ToList();
        if (missing.Count == 0)
            return found;
        var ends = await RequestAsync(client, topic, missing, Position.End.Timestamp, isolation, ct)
            .ConfigureAwait(false);

        // The end offset may lie after a matching record that has arrived since the first request.
        var arrived = await RequestAsync(client, topic, missing, position.Timestamp, isolation, ct)
            .ConfigureAwait(false);
        foreach (var (partition, offset) in arrived)
            found[partition] = offset < 0 ? ends[partition] : offset;
        return found;
    }

    private static void CheckExists(ClientCore client, TopicView topic, int partition)
    {
        if (partition < topic.Partitions.Length)
            return;
        var problem = new Problem(
            ErrorCode.UnknownTopicOrPartition,
            null,
            $"The topic has {topic.Partitions.Length} partitions, so partition {partition} does not exist."
        );
        throw client.NewCallDeadline($"Reading topic {topic.Name}").Failure(problem);
    }

    private static Task<Dictionary<int, long>> RequestAsync(
        ClientCore client,
        string topic,
        List<int> partitions,
        long timestamp,
        Isolation isolation,
        CancellationToken ct
    )
    {
        return client.Leaders.RequestEachAsync<long>(
            $"Looking up offsets of topic {topic}",
            topic,
            partitions,
            RequestLeaderAsync,
            ct
        );

        async Task<Problem?> RequestLeaderAsync(
            BrokerAddress leader,
            IReadOnlyCollection<TopicPartition> requested,
            Dictionary<int, long> found,
            RetryDeadline retryDeadline
        )
        {
            var row = new ListOffsetsRequest.ListOffsetsTopic { Name = topic };
            foreach (var partition in requested)
                row.Partitions.Add(
                    new ListOffsetsRequest.ListOffsetsPartition
                    {
                        PartitionIndex = partition.Partition,
                        Timestamp = timestamp,
                    }
                );
            var request = new ListOffsetsRequest
            {
                ReplicaId = -1,
                TimeoutMs = RaftLogClientOptions.BrokerTimeoutMs(client.Options.RequestTimeout),
                Topics = [row],
            };
            request.IsolationLevel = isolation.Level();
            using var response = await client
                .Leaders.RequestAsync<ListOffsetsRequest, ListOffsetsResponse>(
                    leader,
                    requested,
                    request,
                    TimeSpan.Zero,
                    ct,
                    retryDeadline
                )
                .ConfigureAwait(false);
            Problem? problem = null;
            foreach (var partition in response.Body.Topics.SelectMany(static t => t.Partitions))
            {
                if (partition.ErrorCode == ErrorCode.None)
                    found[partition.PartitionIndex] = partition.Offset;
                else
                    problem = Problem.OfPartitions(
                        problem,
                        Problem.At(
                            new TopicPartition(topic, partition.PartitionIndex),
                            partition.ErrorCode,
                            leader.ToString()
                        )
                    );
            }

            return problem;
        }
    }
}
