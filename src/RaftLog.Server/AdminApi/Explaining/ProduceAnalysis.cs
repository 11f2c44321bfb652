using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using RaftLog.Server.Handlers;
using RaftLog.Server.Taps;
using static RaftLog.Server.AdminApi.Explaining.Phrases;
using static RaftLog.Server.DisplayFormat;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>A breakdown of produce latency.</summary>
/// <param name="snapshot">The collected observations.</param>
/// <param name="topic">The topic to analyze, or null for all topics.</param>
internal sealed class ProduceAnalysis(DiagnosticSnapshot snapshot, string? topic)
{
    private const int TroubledMax = 50;

    /// <summary>The duration of the follow-up observation of unhealthy partitions.</summary>
    internal static readonly TimeSpan CloserLook = TimeSpan.FromSeconds(1);

    internal DiagnosticSnapshot Snapshot => snapshot;

    /// <summary>The accepted batches, summed over all brokers.</summary>
    internal BatchTally Taken { get; } = BatchTally.Of(snapshot.Watches.Values.Select(static watch => watch.Produces.Batches));

    /// <summary>The rejected produces in topics that the caller may describe, with the topic names.</summary>
    internal IEnumerable<(string Topic, ProduceRejection Refusal)> Refusals =>
        from refusal in snapshot.Watches.Values.SelectMany(static watch => watch.Produces.Refusals)
        let name = NameOf(refusal.Partition)
        where name is not null
        select (name, refusal);

    /// <summary>Returns a bounded list of partitions that reject produces, are stalled, or have no leader.</summary>
    internal List<PartitionId> Troubled()
    {
        var stuck = snapshot.Watches.Values.SelectMany(static watch => watch.Produces.Stuck);
        var refusing = Refusals.Select(static each => each.Refusal)
            .Where(static each => each.Error is ErrorCode.NotEnoughReplicas or ErrorCode.KafkaStorageError or ErrorCode.NotLeaderOrFollower or ErrorCode.RequestTimedOut)
            .OrderBy(static each => each.Error == ErrorCode.NotLeaderOrFollower)
            .Select(static each => each.Partition);
        return [.. stuck.Concat(Leaderless()).Concat(refusing).Distinct().Where(id => NameOf(id) is not null).Take(TroubledMax)];
    }

    internal string Answer(List<Cause> causes)
    {
        var (where, during) = (topic is null ? "" : $" for {topic}", Duration(snapshot.Duration));
        if (Taken.Count == 0) return $"No batch{where} was accepted in {during}.{(causes.Count == 0 ? " Retry while producers are active." : "")}";
        var mean = Taken.Mean;
        var (handling, answering) = (MeanOf(static each => each.Handling), MeanOf(static each => each.Answering));
        var answer = $"A produce request{where} spends {Duration(handling + mean.Total + answering)} in a broker: {Duration(handling)} in validation, {Duration(mean.Queue)} in its partition's queue, "
            + $"{Duration(mean.Disk)} for the leader's disk, {Duration(mean.Followers)} more for followers, and {Duration(answering)} sending the response. "
            + $"That is the mean of {BatchCount(Taken.Count)} in {during}.";
        return causes.Exists(static cause => cause.Severity > Severity.Info)
            ? answer
            : $"{answer} If producers see much higher latency, the time is spent in the client (linger.ms, buffering) or on the network.";
    }

    internal IEnumerable<ProduceTime> Times() => snapshot.Watches.Select(static each =>
    {
        var (watch, taken) = (each.Value, each.Value.Produces.Batches);
        var throttle = watch.Pauses.Where(static pause => pause.Quota != QuotaKeys.ConsumerByteRate).Select(static pause => pause.Waited).DefaultIfEmpty().Max();
        double? Of(TimeSpan? time) => taken.Count == 0 ? null : Ms(time);
        return new ProduceTime(
            each.Key, taken.Count, (long)(taken.Bytes / watch.Duration.TotalSeconds), Of(watch.Produces.Handling.Mean), Of(taken.Mean.Queue), Of(taken.Mean.Disk),
            Of(taken.Mean.Followers), Of(watch.Produces.Answering.Mean), Of(taken.Slowest.Total), Ms(throttle).GetValueOrDefault(), Ms(watch.MeanSync), (int)Math.Round(watch.Busy * 100));
    });

    /// <summary>Uses reachability rather than fencing: if most brokers are down, there is no controller to fence them.</summary>
    private IEnumerable<PartitionId> Leaderless()
    {
        var there = snapshot.Image.Brokers.Keys.Where(snapshot.IsThere).ToHashSet();
        return from each in snapshot.Image.TopicsByName.Values
               where topic is null || each.Name == topic
               orderby each.IsInternal
               from partition in each.Partitions
               where !there.Contains(partition.Leader.Value) || partition.State.Voters.Count(voter => there.Contains(voter.Node.Value)) < Leadership.VotesNeeded(partition)
               select new PartitionId(each.Id, partition.Index);
    }

    private string? NameOf(PartitionId id) => snapshot.Image.TryGetTopic(id.Topic, out var found) && snapshot.Sees(found.Name) ? found.Name : null;

    private TimeSpan MeanOf(Func<ProduceObservation, Durations> phase)
    {
        var all = snapshot.Watches.Values.Select(watch => phase(watch.Produces)).ToList();
        return new Durations(all.Sum(static each => each.Count), all.Sum(static each => each.Seconds)).Mean.GetValueOrDefault();
    }
}
