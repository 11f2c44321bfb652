using Microsoft.AspNetCore.Http;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Explain;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>explain</c> routes: collects observations from the brokers and passes them to the analysis (ADR
/// 0027).
/// </summary>
internal static class ExplainResource
{
    private static readonly ApiParameter SampleDuration = ApiParameter.Integer(
        "watchMs",
        "The sampling duration in milliseconds. The request takes at least this long.",
        100,
        120_000,
        defaultValue: 2000
    );

    /// <summary>
    /// The observation window for a group. Defaults to twice the consumer's default commit interval of 5 s, so that
    /// rates do not depend on commit timing.
    /// </summary>
    private static readonly ApiParameter GroupSampleDuration = SampleDuration with
    {
        Default = "10000",
        Description = "The sampling duration in milliseconds. It should exceed the consumers' commit interval.",
    };

    private static readonly ApiParameter Topic = new("topic", "Only produce requests for this topic.");

    /// <summary>The maximum number of partitions observed per group, largest lag first.</summary>
    private const int PositionsMax = 500;

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "explain/partitions/{topic}/{partition}",
                "explainPartition",
                "Explains why a partition has no leader, rejects produce requests, or has a stalled reassignment",
                json.ExplanationReplicaLook,
                OfPartitionAsync,
                SampleDuration
            ),
            ApiRoute.Get(
                "explain/groups/{group}",
                "explainGroup",
                "Explains why a consumer group lags",
                json.ExplanationPositionTrend,
                OfGroupAsync,
                GroupSampleDuration
            ),
            ApiRoute.Get(
                "explain/slow",
                "explainSlow",
                "Explains produce latency",
                json.ExplanationProduceTime,
                OfProducesAsync,
                SampleDuration,
                Topic
            ),
        ];

    private static async Task<Explanation<ReplicaLook>> OfPartitionAsync(ApiRequest request)
    {
        var topic = request.Topic(request.Name, ApiKey.Metadata, AclOperation.Describe);
        var id = new PartitionId(topic.Id, ApiRequest.PartitionOf(topic, request.Partition));
        var snapshot = await DiagnosticSnapshot.CollectAsync(
            request,
            new ObservationRequest(DurationOf(request, SampleDuration), [new(id)], topic.Id)
        );
        var partition = PartitionAnalysis.Of(snapshot, id)
            ?? throw ApiException.NotFound(
                ErrorCode.UnknownTopicOrPartition,
                $"Topic '{topic.Name}' has just been deleted."
            );
        return snapshot.ToExplanation(partition.Summarize, PartitionCauses.Of(partition), partition.DescribeReplicas());
    }

    private static async Task<Explanation<PositionTrend>> OfGroupAsync(ApiRequest request)
    {
        var (duration, time) = (DurationOf(request, GroupSampleDuration), request.Services.Time);
        var coordinatorPartition = request.Services.Groups.TryLocate(request.Name, out var group)
            ? PartitionId.Of(group)
            : (PartitionId?)null;
        var (before, problem) = await TryDescribeAsync(request, coordinatorPartition);
        var began = time.GetTimestamp();
        var positions = (before?.Positions ?? [])
            .OrderByDescending(static each => each.Lag ?? (each.CommittedOffset is null ? -1 : long.MaxValue))
            .ToList();
        List<ObservedPartition> partitions = coordinatorPartition is { } id ? [new(id)] : [];
        foreach (var position in positions.Take(PositionsMax))
        {
            if (request.Image.TryGetTopic(position.Topic, out var topic))
                partitions.Add(
                    new(new PartitionId(topic.Id, position.Partition), IsRead: true, position.CommittedOffset?.Value)
                );
        }

        var query = new ObservationRequest(
            duration,
            [.. partitions.DistinctBy(static each => each.Id)],
            MembersOf: request.Caller.CanReadLog() ? request.Name : null
        );
        var snapshot = await DiagnosticSnapshot.CollectAsync(request, query);
        if (positions.Count > PositionsMax)
            snapshot.Missing.Add(
                new Gap(
                    null,
                    $"Only the {PositionsMax} partitions with the largest lag were analyzed; the group has {positions.Count}."
                )
            );
        var coordinator = coordinatorPartition is { } at ? PartitionAnalysis.Of(snapshot, at) : null;
        var (after, laterProblem) = await TryDescribeAsync(request, coordinatorPartition);
        if (before is null || after is null)
            // At least one of the two samples failed, so problem is not null if laterProblem is null.
            return GroupCauses.WithoutCoordinator(
                snapshot,
                request.Name,
                coordinator,
                laterProblem ?? problem!,
                hasRecovered: after is not null
            );
        if (after.Type == ShareGroupQueries.Type)
            return new QueueAnalysis(snapshot, before, after, time.GetElapsedTime(began)).Explain();

        var explained = new GroupAnalysis(snapshot, before, after, time.GetElapsedTime(began));
        return snapshot.ToExplanation(
            explained.Summarize,
            GroupCauses.Of(explained, coordinator),
            explained.Positions.Select(static each => each.Trend)
        );
    }

    private static async Task<Explanation<ProduceTime>> OfProducesAsync(ApiRequest request)
    {
        var topic = request.Text(Topic) is { } name
            ? request.Topic(name, ApiKey.Metadata, AclOperation.Describe)
            : null;
        var duration = DurationOf(request, SampleDuration);
        var produces = new ProduceAnalysis(
            await DiagnosticSnapshot.CollectAsync(request, new ObservationRequest(duration, [], topic?.Id)),
            topic?.Name
        );

        // Observe the unhealthy partitions in a second pass, because they are known only after the first pass.
        var unhealthy = produces.UnhealthyPartitions();
        List<PartitionAnalysis> partitionAnalyses = [];
        if (unhealthy.Count > 0)
        {
            var second = new ObservationRequest(
                duration < ProduceAnalysis.FollowUpDuration ? duration : ProduceAnalysis.FollowUpDuration,
                [.. unhealthy.Select(static id => new ObservedPartition(id))],
                topic?.Id
            );
            var snapshot = await DiagnosticSnapshot.CollectAsync(request, second);
            partitionAnalyses.AddRange(
                unhealthy.Select(id => PartitionAnalysis.Of(snapshot, id)).OfType<PartitionAnalysis>()
            );
        }

        return produces.Snapshot.ToExplanation(
            produces.Summarize,
            ProduceCauses.Of(produces, partitionAnalyses),
            produces.Times()
        );
    }

    private static TimeSpan DurationOf(ApiRequest request, ApiParameter parameter) =>
        TimeSpan.FromMilliseconds(request.Integer(parameter).GetValueOrDefault());

    /// <summary>
    /// Returns a coordinator failure instead of throwing it, because that failure is part of the explanation.
    /// </summary>
    private static async Task<(GroupDetail? Group, ApiException? Problem)> TryDescribeAsync(
        ApiRequest request,
        PartitionId? coordinatorPartition
    )
    {
        try
        {
            return (await GroupResource.GetAsync(request), null);
        }
        catch (ApiException problem)
            when (coordinatorPartition is not null && problem.Status == StatusCodes.Status503ServiceUnavailable)
        {
            return (null, problem);
        }
    }
}
