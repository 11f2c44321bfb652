using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Admin;

/// <summary>Implements the topic operations of <see cref="AdminClient"/>.</summary>
internal sealed class TopicAdmin(ClientCore client, AdminCalls calls)
{
    internal async Task<IEnumerable<TopicListing>> ListAsync(CancellationToken ct) =>
        from topic in await DescribeAllAsync(ct).ConfigureAwait(false)
        select new TopicListing
        {
            Name = topic.Name,
            Id = topic.Id,
            Partitions = topic.Partitions.Count,
            IsInternal = topic.IsInternal,
        };

    internal async Task<IEnumerable<TopicDescription>> DescribeAllAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<MetadataRequest, MetadataResponse>(
                calls.NewDeadline("Listing topics"),
                new MetadataRequest { Topics = null },
                static _ => null,
                ct
            )
            .ConfigureAwait(false);
        return response
            .Topics.OrderBy(static t => t.Name, StringComparer.Ordinal)
            .Select(static t => new TopicDescription
            {
                Name = t.Name!, // Name is not null: a listing of all topics includes their names.
                Id = t.TopicId,
                IsInternal = t.IsInternal,
                Partitions =
                [
                    .. t
                        .Partitions.OrderBy(static p => p.PartitionIndex)
                        .Select(static p => new PartitionDescription
                        {
                            Leader = p.LeaderId,
                            Replicas = p.ReplicaNodes,
                            InSyncReplicas = p.IsrNodes,
                        }),
                ],
            });
    }

    /// <summary>Fails as <see cref="CreateAsync"/> would, but creates nothing.</summary>
    /// <returns>The configs that the topic would have; none if the user may not describe them.</returns>
    internal async Task<Dictionary<string, string?>> ValidateAsync(NewTopic topic, CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<CreateTopicsRequest, CreateTopicsResponse>(
                calls.NewDeadline($"Creating topic {topic.Name}"),
                RequestFor(topic, validateOnly: true),
                static r => AdminCalls.ProblemOf(r.Topics[0].ErrorCode, r.Topics[0].ErrorMessage),
                ct
            )
            .ConfigureAwait(false);
        return (response.Topics[0].Configs ?? []).ToDictionary(static c => c.Name, static c => c.Value);
    }

    internal async Task CreateAsync(NewTopic topic, bool ifNotExists, CancellationToken ct)
    {
        var retryDeadline = calls.NewDeadline($"Creating topic {topic.Name}");
        Problem? rejection = null;
        await calls
            .RequestAnyAsync<CreateTopicsRequest, CreateTopicsResponse>(
                retryDeadline,
                RequestFor(topic, validateOnly: false),
                (response, mayHaveSucceeded) =>
                {
                    var result = response.Topics[0];
                    var problem = AdminCalls.ProblemOf(result.ErrorCode, result.ErrorMessage);
                    if (result.ErrorCode != ErrorCode.TopicAlreadyExists || !(ifNotExists || mayHaveSucceeded))
                        return problem;
                    if (!ifNotExists)
                        rejection = problem;
                    return null;
                },
                ct
            )
            .ConfigureAwait(false);
        var view = await WaitForLeadersAsync(topic.Name, partitions: 1, retryDeadline, ct).ConfigureAwait(false);
        VerifyEarlierAttempt(rejection, view, topic.Partitions, retryDeadline);
    }

    internal Task DeleteAsync(string topic, CancellationToken ct) =>
        calls.RequestAnyAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            calls.NewDeadline($"Deleting topic {topic}"),
            new DeleteTopicsRequest { TimeoutMs = calls.TimeoutMs, TopicNames = [topic] },
            static (response, mayHaveSucceeded) =>
            {
                var result = response.Responses[0];
                return result.ErrorCode == ErrorCode.UnknownTopicOrPartition && mayHaveSucceeded
                    ? null
                    : AdminCalls.ProblemOf(result.ErrorCode, result.ErrorMessage);
            },
            ct
        );

    internal async Task<TopicDescription> DescribeAsync(string topic, CancellationToken ct)
    {
        var operation = $"Describing topic {topic}";
        var retryDeadline = calls.NewDeadline(operation);

        // Retry briefly, because a new topic may not have propagated to this broker yet.
        var propagationDeadline = new RetryDeadline(operation, client.Calls.ProbeTimeout, client.Options);
        var (view, code) = await FetchMetadataAsync(topic, retryDeadline, ct).ConfigureAwait(false);
        while (view is null)
        {
            if (code == ErrorCode.TopicAuthorizationFailed)
                throw retryDeadline.Failure(new Problem(code));
            await propagationDeadline.BackOffAsync(ClusterMetadata.NoSuchTopic(topic), ct).ConfigureAwait(false);
            (view, code) = await FetchMetadataAsync(topic, retryDeadline, ct).ConfigureAwait(false);
        }

        return new TopicDescription
        {
            Name = view.Name,
            Id = view.Id,
            IsInternal = view.IsInternal,
            Partitions =
            [
                .. view.Partitions.Select(static p => new PartitionDescription
                {
                    Leader = p.Leader,
                    Replicas = p.Replicas,
                    InSyncReplicas = p.InSyncReplicas,
                }),
            ],
        };
    }

    /// <summary>Fails as <see cref="AddPartitionsAsync"/> would, but adds nothing.</summary>
    internal Task ValidatePartitionsAsync(string topic, int total, CancellationToken ct) =>
        calls.ReadAnyAsync<CreatePartitionsRequest, CreatePartitionsResponse>(
            calls.NewDeadline($"Adding partitions to topic {topic}"),
            RequestFor(topic, total, validateOnly: true),
            static r => AdminCalls.ProblemOf(r.Results[0].ErrorCode, r.Results[0].ErrorMessage),
            ct
        );

    internal async Task AddPartitionsAsync(string topic, int total, CancellationToken ct)
    {
        var retryDeadline = calls.NewDeadline($"Adding partitions to topic {topic}");
        Problem? rejection = null;
        await calls
            .RequestAnyAsync<CreatePartitionsRequest, CreatePartitionsResponse>(
                retryDeadline,
                RequestFor(topic, total, validateOnly: false),
                (response, mayHaveSucceeded) =>
                {
                    var result = response.Results[0];
                    var problem = AdminCalls.ProblemOf(result.ErrorCode, result.ErrorMessage);
                    if (result.ErrorCode != ErrorCode.InvalidPartitions || !mayHaveSucceeded)
                        return problem;
                    rejection = problem;
                    return null;
                },
                ct
            )
            .ConfigureAwait(false);
        var view = await WaitForLeadersAsync(topic, total, retryDeadline, ct, rejection).ConfigureAwait(false);
        VerifyEarlierAttempt(rejection, view, total, retryDeadline);
    }

    internal async Task<Dictionary<int, long>> DeleteRecordsAsync(string topic, Position before, CancellationToken ct)
    {
        var offsets = await OffsetLookup.FindAsync(client, topic, before, ct).ConfigureAwait(false);
        return await client
            .Leaders.RequestEachAsync<long>($"Deleting records of topic {topic}", topic, offsets.Keys, RequestAsync, ct)
            .ConfigureAwait(false);

        async Task<Problem?> RequestAsync(
            BrokerAddress leader,
            IReadOnlyCollection<TopicPartition> partitions,
            Dictionary<int, long> done,
            RetryDeadline retryDeadline
        )
        {
            var row = new DeleteRecordsRequest.DeleteRecordsTopic { Name = topic };
            foreach (var partition in partitions)
                row.Partitions.Add(
                    new DeleteRecordsRequest.DeleteRecordsPartition
                    {
                        PartitionIndex = partition.Partition,
                        Offset = offsets[partition.Partition],
                    }
                );
            using var response = await client
                .Leaders.RequestAsync<DeleteRecordsRequest, DeleteRecordsResponse>(
                    leader,
                    partitions,
                    new DeleteRecordsRequest { TimeoutMs = calls.TimeoutMs, Topics = [row] },
                    TimeSpan.Zero,
                    ct,
                    retryDeadline
                )
                .ConfigureAwait(false);
            Problem? problem = null;
            foreach (var result in response.Body.Topics.SelectMany(static t => t.Partitions))
            {
                if (result.ErrorCode == ErrorCode.None)
                    done[result.PartitionIndex] = result.LowWatermark;
                else
                    problem = Problem.OfPartitions(
                        problem,
                        Problem.At(
                            new TopicPartition(topic, result.PartitionIndex),
                            result.ErrorCode,
                            leader.ToString()
                        ) with
                        {
                            // The response has no message.
                            Remedy =
                                result.ErrorCode == ErrorCode.PolicyViolation
                                    ? "A compacted topic needs tombstones, or delete in its cleanup.policy. A mirror must be trimmed at its source."
                                    : null,
                        }
                    );
            }

            return problem;
        }
    }

    /// <summary>
    /// Decides whether an "already exists" error after a lost response counts as success. This call or another client
    /// may have made the change, so the call succeeds if the topic has the requested partition count. Throws the error
    /// otherwise, or if the user may not describe the topic.
    /// </summary>
    private static void VerifyEarlierAttempt(
        Problem? rejection,
        Metadata.TopicView? topic,
        int? partitions,
        RetryDeadline retryDeadline
    )
    {
        if (rejection is null || partitions is not { } requested || requested == topic?.Partitions.Length)
            return;
        if (topic is null)
            throw retryDeadline.Failure(
                rejection with
                {
                    Detail =
                        $"{rejection.Description} An earlier attempt of this call may have succeeded; its response was lost.",
                }
            );
        throw retryDeadline.Failure(
            rejection with
            {
                Detail = $"{rejection.Description} It has {topic.Partitions.Length} partitions, not {requested}.",
            }
        );
    }

    private CreatePartitionsRequest RequestFor(string topic, int total, bool validateOnly) =>
        new()
        {
            TimeoutMs = calls.TimeoutMs,
            ValidateOnly = validateOnly,
            Topics =
            [
                new()
                {
                    Name = topic,
                    Count = total,
                    Assignments = null,
                },
            ],
        };

    private CreateTopicsRequest RequestFor(NewTopic topic, bool validateOnly)
    {
        var row = new CreateTopicsRequest.CreatableTopic
        {
            Name = topic.Name,
            NumPartitions = topic.Partitions ?? -1,
            ReplicationFactor = topic.ReplicationFactor ?? -1,
        };
        foreach (var (name, value) in topic.Config)
            row.Configs.Add(new CreateTopicsRequest.CreatableTopicConfig { Name = name, Value = value });
        return new CreateTopicsRequest
        {
            TimeoutMs = calls.TimeoutMs,
            ValidateOnly = validateOnly,
            Topics = [row],
        };
    }

    /// <summary>Waits until a topic has at least the given number of partitions, each with a leader.</summary>
    /// <returns>Null if the user is not authorized to describe the topic; Create does not imply Describe.</returns>
    private async Task<Metadata.TopicView?> WaitForLeadersAsync(
        string topic,
        int partitions,
        RetryDeadline retryDeadline,
        CancellationToken ct,
        Problem? rejection = null
    )
    {
        while (true)
        {
            var (view, code) = await FetchMetadataAsync(topic, retryDeadline, ct).ConfigureAwait(false);
            if (code == ErrorCode.TopicAuthorizationFailed)
                return null;
            if (
                view is not null
                && view.Partitions.Length >= partitions
                && view.AvailablePartitions.Length == view.Partitions.Length
            )
                return view;
            await retryDeadline
                .BackOffAsync(rejection ?? new Problem(ErrorCode.LeaderNotAvailable), ct)
                .ConfigureAwait(false);
        }
    }

    private async Task<(Metadata.TopicView? Topic, ErrorCode Code)> FetchMetadataAsync(
        string topic,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        while (true)
        {
            try
            {
                return await client
                    .Metadata.RequestTopicAsync(topic, mayCreate: false, ct, retryDeadline)
                    .ConfigureAwait(false);
            }
            catch (CallFailedException e)
            {
                await retryDeadline.BackOffAsync(e.Problem, ct).ConfigureAwait(false);
            }
        }
    }
}
