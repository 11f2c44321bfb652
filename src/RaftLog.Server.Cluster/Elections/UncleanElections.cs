using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>An operator's request for unclean elections.</summary>
/// <param name="Partitions">The partitions, or null for all that have no leader.</param>
/// <param name="Timeout">The request timeout.</param>
internal sealed record UncleanElectionRequest(
    ImmutableArray<(string Topic, int Partition)>? Partitions,
    TimeSpan Timeout
)
{
    /// <summary>Elects a partition although a restore, or waiting for a coordinator, could save records.</summary>
    internal bool IsForced { get; init; }

    /// <summary>Omits the partitions of users' topics.</summary>
    internal bool IsInternalOnly { get; init; }
}

/// <summary>
/// Recovers partitions that have permanently lost their majority from the best surviving log (ADR 0013). Surveys the
/// replicas, assesses and logs the possible data loss, runs the controller's decision and waits for the new leaders.
/// </summary>
internal sealed class UncleanElections(
    IClusterMetadata cluster,
    ReplicaSurveyor surveyor,
    LossAssessor assessor,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs unclean elections. Controller only.</summary>
    /// <exception cref="MetadataUnavailableException">This broker is no longer the controller.</exception>
    /// <exception cref="TimeoutException">The timeout expired before the decision was committed.</exception>
    internal async Task<ImmutableArray<ElectionResult>> ElectAsync(UncleanElectionRequest request)
    {
        var run = new Run(request, Task.Delay(request.Timeout, time), Task.Delay(request.Timeout / 3, time));
        var partitions = request.Partitions
            ??
            [
                .. from topic in cluster.Image.TopicsByName.Values
                from partition in topic.Partitions
                select (topic.Name, partition.Index),
            ];

        // The transaction coordinators come first, because the other partitions need their decisions.
        List<ElectionResult> results = [];
        foreach (
            var batch in partitions
                .Where(each => !request.IsInternalOnly || TopicNames.IsInternal(each.Topic))
                .GroupBy(static each => each.Topic != TopicNames.TransactionState)
                .OrderBy(static each => each.Key)
        )
            results.AddRange(await AwaitLeadersAsync(await DecideAsync([.. batch], run), run));
        return [.. results];
    }

    private async Task<ImmutableArray<ElectionResult>> DecideAsync(
        ImmutableArray<(string Topic, int Partition)> partitions,
        Run run
    )
    {
        var planned = await PlanAsync(partitions, run);
        var survivors = planned.Select(static each => each.Log).OfType<ReplicaLog>().Distinct().ToList();
        if (survivors.Count == 0)
            return planned;
        var losses = await run.WithinTimeoutAsync(assessor.AssessAsync(survivors, run.Request.IsForced));

        // A lost broker may have returned during the assessment.
        var survey = await run.WithinTimeoutAsync(surveyor.SurveyAsync(partitions)) with { Losses = losses };
        return await run.WithinTimeoutAsync(
            cluster.DecideAsync(
                machine =>
                {
                    var decision = machine.DecideUncleanElection(partitions, survey, run.IsNamed);
                    foreach (var result in decision.Result)
                        LogElection(result);
                    return decision;
                },
                CancellationToken.None
            )
        );
    }

    /// <summary>Chooses the survivors, and commits nothing. Waits while brokers start or elect a leader.</summary>
    private async Task<ImmutableArray<ElectionResult>> PlanAsync(
        ImmutableArray<(string Topic, int Partition)> partitions,
        Run run
    )
    {
        var replaced = run.IsNamed
            ? await run.WithinTimeoutAsync(
                cluster.DecideAsync(
                    machine => machine.DecideReplaceUnregisteredSoleReplicas(partitions),
                    CancellationToken.None
                )
            )
            : [];
        while (true)
        {
            var survey = await surveyor.SurveyAsync(partitions);
            var planned = await run.WithinTimeoutAsync(
                cluster.DecideAsync(
                    machine => machine.DecideUncleanElection(partitions, survey, run.IsNamed) with { Records = [] },
                    CancellationToken.None
                )
            );
            var opened = survey.Logs.Where(static log => !log.IsCorrupt).Select(static log => log.Group);
            if (
                run.RetryDeadline.IsCompleted
                || !(planned.Any(static each => each.IsTransient) || replaced.Except(opened).Any())
            )
                return planned;
            await Task.Delay(SurveyInterval, time);
        }
    }

    private async Task<ImmutableArray<ElectionResult>> AwaitLeadersAsync(
        ImmutableArray<ElectionResult> results,
        Run run
    )
    {
        while (!results.All(HasLeader) && !run.Deadline.IsCompleted)
            await Task.Delay(PollInterval, time);
        return [.. results.Select(result => HasLeader(result) ? result : AsTimedOut(result))];
    }

    /// <summary>
    /// Logs the possible data loss before the decision is proposed, so that it is recorded whatever the outcome.
    /// </summary>
    private void LogElection(ElectionResult result)
    {
        if (result.Survivor is not { } survivor)
            return;
        var others =
            survivor.KnownEnd > result.Log?.End
                ? $"other replicas that responded had records up to offset {survivor.KnownEnd.Value - 1}"
                : "no other replica that responded had more records";
        Log.GoesOnFromSurvivor(
            logger,
            result.Topic,
            result.Partition,
            survivor.Replica.Node.Value,
            survivor.Epoch.Value,
            survivor.End.Value,
            $"{others}. {result.Consequences}".TrimEnd('.', ' ')
        );
    }

    /// <summary>
    /// True once the surviving replica has reported that it leads, or if there is nothing to wait for.
    /// </summary>
    private bool HasLeader(ElectionResult result) =>
        result.Survivor is not { } survivor
        || !cluster.Image.TryGetTopic(result.Topic, out var topic)
        || topic.Partitions[result.Partition].LeaderEpoch > survivor.Epoch;

    private static ElectionResult AsTimedOut(ElectionResult result) =>
        result with
        {
            Error = ErrorCode.RequestTimedOut,
            Message =
                $"Broker {result.Survivor!.Replica.Node} was elected but has not become the leader yet. See that broker's log for the reason. {result.Message}",
        };

    private sealed record Run(UncleanElectionRequest Request, Task Deadline, Task RetryDeadline)
    {
        internal bool IsNamed => Request.Partitions is not null;

        internal async Task<T> WithinTimeoutAsync<T>(Task<T> step) =>
            await Task.WhenAny(step, Deadline) == step ? await step : throw new TimeoutException();
    }
}
