namespace RaftLog.Client.Admin;

/// <summary>Implements the reassignment and leader election operations of <see cref="AdminClient"/>.</summary>
internal sealed class PlacementAdmin(AdminCalls calls)
{
    private const sbyte UncleanElection = 1;

    internal async Task<Dictionary<TopicPartition, Reassignment>> ListAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
                calls.NewDeadline("Listing reassignments"),
                new ListPartitionReassignmentsRequest { TimeoutMs = calls.TimeoutMs, Topics = null },
                static r => AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
                ct
            )
            .ConfigureAwait(false);
        var found = new Dictionary<TopicPartition, Reassignment>();
        foreach (var topic in response.Topics)
        {
            foreach (var row in topic.Partitions)
                found[new TopicPartition(topic.Name, row.PartitionIndex)] = new Reassignment
                {
                    Replicas = row.Replicas,
                    Adding = row.AddingReplicas,
                    Removing = row.RemovingReplicas,
                };
        }

        return found;
    }

    internal Task ReassignAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas,
        Func<TopicPartition, int?> witnessOf,
        CancellationToken ct
    ) =>
        AlterAsync(
            "Reassigning partitions",
            replicas.Keys,
            partition =>
                new()
                {
                    PartitionIndex = partition.Partition,
                    Replicas = [.. replicas[partition]],
                    RaftLogWitness = witnessOf(partition) ?? -1,
                },
            ct
        );

    internal Task CancelAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct) =>
        AlterAsync(
            "Cancelling reassignments",
            partitions,
            static partition => new() { PartitionIndex = partition.Partition, Replicas = null },
            ct
        );

    internal Task ElectPreferredAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct) =>
        calls.RequestAnyAsync<ElectLeadersRequest, ElectLeadersResponse>(
            calls.NewDeadline("Electing preferred leaders"),
            ElectionOf(partitions),
            static (response, _) =>
                AdminCalls.ProblemOf(response.ErrorCode)
                ?? AdminCalls.FirstProblem(
                    from topic in response.ReplicaElectionResults
                    from row in topic.PartitionResult
                    where row.ErrorCode != ErrorCode.ElectionNotNeeded
                    select (topic.Topic, row.PartitionId, row.ErrorCode, row.ErrorMessage)
                ),
            ct
        );

    /// <summary>Runs preferred or unclean elections.</summary>
    internal async Task<List<ElectionOutcome>> ElectAsync(
        IEnumerable<TopicPartition>? partitions,
        ElectionOptions options,
        CancellationToken ct
    )
    {
        var request = ElectionOf(partitions);
        request.ElectionType = options.IsUnclean ? UncleanElection : default;
        (request.IsForced, request.IsInternalOnly) = (options.IsForced, options.IsInternalOnly);
        var response = await calls
            .ReadAnyAsync<ElectLeadersRequest, ElectLeadersResponse>(
                calls.NewDeadline("Electing leaders"),
                request,
                static r => AdminCalls.ProblemOf(r.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        return
        [
            .. from topic in response.ReplicaElectionResults
            from row in topic.PartitionResult
            select new ElectionOutcome(
                new TopicPartition(topic.Topic, row.PartitionId),
                AdminCalls.ProblemOf(row.ErrorCode, row.ErrorMessage),
                options.IsUnclean && row is { ErrorCode: ErrorCode.None, ErrorMessage: [_, ..] loss } ? loss : null
            ),
        ];
    }

    /// <param name="partitions">Null for all partitions that need an election.</param>
    private ElectLeadersRequest ElectionOf(IEnumerable<TopicPartition>? partitions) =>
        new()
        {
            TimeoutMs = calls.TimeoutMs,
            TopicPartitions = partitions
                ?.Distinct()
                .GroupBy(static p => p.Topic, static p => p.Partition)
                .Select(static t => new ElectLeadersRequest.TopicPartitionsRow { Topic = t.Key, Partitions = [.. t] })
                .ToList(),
        };

    private Task AlterAsync(
        string operation,
        IEnumerable<TopicPartition> partitions,
        Func<TopicPartition, AlterPartitionReassignmentsRequest.ReassignablePartition> rowOf,
        CancellationToken ct
    )
    {
        var request = new AlterPartitionReassignmentsRequest { TimeoutMs = calls.TimeoutMs };
        foreach (var topic in partitions.Distinct().GroupBy(static p => p.Topic))
        {
            request.Topics.Add(
                new AlterPartitionReassignmentsRequest.ReassignableTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(rowOf)],
                }
            );
        }

        return calls.RequestAnyAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            calls.NewDeadline(operation),
            request,
            static (response, mayHaveSucceeded) =>
                AdminCalls.ProblemOf(response.ErrorCode, response.ErrorMessage)
                ?? AdminCalls.FirstProblem(
                    from topic in response.Responses
                    from row in topic.Partitions
                    where !(row.ErrorCode == ErrorCode.NoReassignmentInProgress && mayHaveSucceeded)
                    select (topic.Name, row.PartitionIndex, row.ErrorCode, row.ErrorMessage)
                ),
            ct
        );
    }
}
