using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Taps;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>A breakdown of produce latency.</summary>
/// <param name="snapshot">The collected observations.</param>
/// <param name="topic">The topic to analyze, or null for all topics.</param>
internal sealed class ProduceAnalysis(DiagnosticSnapshot snapshot, string? topic)
{
    private const int UnhealthyMax = 50;

    /// <summary>The duration of the follow-up observation of unhealthy partitions.</summary>
    internal static readonly TimeSpan FollowUpDuration = TimeSpan.FromSeconds(1);

    internal DiagnosticSnapshot Snapshot => snapshot;

    /// <summary>The accepted batches, summed over all brokers.</summary>
    internal BatchTally Accepted { get; } =
        BatchTally.Of(snapshot.Observations.Values.Select(static observation => observation.Produces.Batches));

    /// <summary>The rejected produces in topics that the caller may describe, with the topic names.</summary>
    internal IEnumerable<(string Topic, ProduceRejection Rejection)> Rejections =>
        from rejection in snapshot.Observations.Values.SelectMany(static observation => observation.Produces.Refusals)
        let name = NameOf(rejection.Partition)
        where name is not null
        select (name, rejection);

    /// <summary>Returns a bounded list of partitions that reject produces, are stalled, or have no leader.</summary>
    internal List<PartitionId> UnhealthyPartitions()
    {
        var stuck = snapshot.Observations.Values.SelectMany(static observation => observation.Produces.Stuck);
        var rejecting = Rejections
            .Select(static each => each.Rejection)
            .Where(static each =>
                each.Error
                    is ErrorCode.NotEnoughReplicas
                        or ErrorCode.KafkaStorageError
                        or ErrorCode.NotLeaderOrFollower
                        or ErrorCode.RequestTimedOut
            )
            .OrderBy(static each => each.Error == ErrorCode.NotLeaderOrFollower)
            .Select(static each => each.Partition);
        return
        [
            .. stuck
                .Concat(Leaderless())
                .Concat(rejecting)
                .Distinct()
                .Where(id => NameOf(id) is not null)
                .Take(UnhealthyMax),
        ];
    }

    internal string Summarize(List<Cause> causes)
    {
        var (where, during) = (topic is null ? "" : $" for {topic}", Duration(snapshot.Duration));
        if (Accepted.Count == 0)
            return $"No batch{where} was accepted in {during}.{(causes.Count == 0 ? " Retry while producers are active." : "")}";
        var mean = Accepted.Mean;
        var (handling, answering) = (MeanOf(static each => each.Handling), MeanOf(static each => each.Answering));
        var summary =
            $"A produce request{where} spends {Duration(handling + mean.Total + answering)} in a broker: {Duration(handling)} in validation, {Duration(mean.Queue)} in its partition's queue, "
            + $"{Duration(mean.Disk)} for the leader's disk, {Duration(mean.Followers)} more for followers, and {Duration(answering)} sending the response. "
            + $"That is the mean of {BatchCount(Accepted.Count)} in {during}.";
        return causes.Exists(static cause => cause.Severity > Severity.Info)
            ? summary
            : $"{summary} If producers see much higher latency, the time is spent in the client (linger.ms, buffering) or on the network.";
    }

    internal IEnumerable<ProduceTime> Times() =>
        snapshot.Observations.Select(static each =>
        {
            var (observation, accepted) = (each.Value, each.Value.Produces.Batches);
            var throttle = observation
                .Pauses.Where(static pause => pause.Quota != QuotaKeys.ConsumerByteRate)
                .Select(static pause => pause.Waited)
                .DefaultIfEmpty()
                .Max();
            double? Of(TimeSpan? time) => accepted.Count == 0 ? null : Ms(time);
            return new ProduceTime(
                each.Key,
                accepted.Count,
                (long)(accepted.Bytes / observation.Duration.TotalSeconds),
                Of(observation.Produces.Handling.Mean),
                Of(accepted.Mean.Queue),
                Of(accepted.Mean.Disk),
                Of(accepted.Mean.Followers),
                Of(observation.Produces.Answering.Mean),
                Of(accepted.Slowest.Total),
                Ms(throttle).GetValueOrDefault(),
                Ms(observation.MeanSync),
                (int)Math.Round(observation.Busy * 100)
            );
        });

    /// <summary>
    /// Uses reachability rather than fencing: if most brokers are down, there is no controller to fence them.
    /// </summary>
    private IEnumerable<PartitionId> Leaderless()
    {
        var reachable = snapshot.Image.Brokers.Keys.Where(snapshot.IsReachable).ToHashSet();
        return from each in snapshot.Image.TopicsByName.Values
            where topic is null || each.Name == topic
            orderby each.IsInternal
            from partition in each.Partitions
            where
                !reachable.Contains(partition.Leader.Value)
                || partition.State.Voters.Count(voter => reachable.Contains(voter.Node.Value))
                    < Leadership.VotesNeeded(partition)
            select new PartitionId(each.Id, partition.Index);
    }

    private string? NameOf(PartitionId id) =>
        snapshot.Image.TryGetTopic(id.Topic, out var found) && snapshot.CanDescribeTopic(found.Name)
            ? found.Name
            : null;

    private TimeSpan MeanOf(Func<ProduceObservation, Durations> phase)
    {
        var all = snapshot.Observations.Values.Select(observation => phase(observation.Produces)).ToList();
        return new Durations(
            all.Sum(static each => each.Count),
            all.Sum(static each => each.Seconds)
        ).Mean.GetValueOrDefault();
    }
}
