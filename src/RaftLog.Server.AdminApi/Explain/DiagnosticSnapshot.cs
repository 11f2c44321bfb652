using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// All broker observations for one explain request. The analysis uses only this snapshot and makes no further calls.
/// </summary>
/// <param name="image">The metadata at the end of the observation window.</param>
/// <param name="query">The observation request sent to the brokers.</param>
/// <param name="observations">The returned observations, by broker id.</param>
internal sealed class DiagnosticSnapshot(
    MetadataImage image,
    ObservationRequest query,
    SortedDictionary<int, BrokerObservation> observations
)
{
    private readonly ILookup<PartitionId, (int Broker, ReplicaObservation Replica)> _replicas = observations
        .SelectMany(static observation => observation.Value.Replicas.Select(replica => (observation.Key, replica)))
        .ToLookup(static each => each.replica.Partition);

    private readonly ILookup<RaftGroupId, ReplicaLog> _logs = observations
        .SelectMany(static observation =>
            observation.Value.Logs is { } logs ? ReplicaLogsCodec.DecodeResponse(new NodeId(observation.Key), logs) : []
        )
        .ToLookup(static log => log.Group);

    internal MetadataImage Image => image;

    internal TimeSpan Duration => query.Duration;

    internal IReadOnlyDictionary<int, BrokerObservation> Observations => observations;

    internal IEnumerable<PartitionId> Partitions => query.Partitions.Select(static each => each.Id);

    internal List<Gap> Missing { get; init; } = [];

    /// <summary>The broker that received the HTTP request.</summary>
    internal required int Self { get; init; }

    /// <summary>Brokers that responded without observations.</summary>
    internal HashSet<int> Unsampled { get; init; } = [];

    internal Func<string, bool> CanDescribeTopic { get; init; } = static _ => true;

    internal bool CanDescribeQuotas { get; init; } = true;

    /// <summary>
    /// The coordinators' descriptions of the observed open transactions, by producer id. Contains only those that the
    /// caller may see.
    /// </summary>
    internal Dictionary<long, KnownTransaction> Transactions { get; } = [];

    internal static async Task<DiagnosticSnapshot> CollectAsync(ApiRequest request, ObservationRequest query)
    {
        var (reports, missing) = await request.GatherAsync(new BrokerReportRequest(Watch: query));
        SortedDictionary<int, BrokerObservation> observations = [];
        foreach (var report in reports)
        {
            if (report.Watch is { } observation)
                observations[report.Broker] = observation;
            else
                missing.Add(
                    new Gap(
                        report.Broker,
                        $"Broker {report.Broker} returned no sample: it is already running the maximum of {TrafficTaps.OpenMax} samples, or its release does not support explain."
                    )
                );
        }

        var snapshot = new DiagnosticSnapshot(request.Services.Image, query, observations)
        {
            Self = request.Services.Cluster.SelfId.Value,
            Missing = missing,
            Unsampled =
            [
                .. reports.Where(static report => report.Watch is null).Select(static report => report.Broker),
            ],
            CanDescribeTopic = request.Caller.CanDescribeTopic,
            CanDescribeQuotas = request.Caller.IsAuthorized(
                AclOperation.DescribeConfigs,
                AclResource.Cluster,
                IAuthorizer.ClusterName
            ),
        };
        List<long> producers =
        [
            .. observations
                .Values.SelectMany(static observation => observation.Replicas)
                .Select(static each => each.Led?.Transaction?.ProducerId)
                .OfType<long>()
                .Distinct(),
        ];
        if (producers.Count == 0)
            return snapshot;
        foreach (var known in await KnownTransaction.FindAsync(request, observations.Keys, producers))
            snapshot.Transactions[known.ProducerId] = known;
        return snapshot;
    }

    internal IEnumerable<(int Broker, ReplicaObservation Replica)> ReplicasOf(PartitionId partition) =>
        _replicas[partition];

    /// <summary>
    /// The election state of a partition's replicas and witnesses, from the brokers that reported that state.
    /// </summary>
    internal IEnumerable<ReplicaLog> LogsOf(PartitionId partition) => _logs[partition.Group];

    /// <summary>Returns the status of each observing broker's link to the given broker.</summary>
    internal IEnumerable<(int From, LinkStatus Link)> LinksTo(int broker) =>
        observations
            .Where(observation => observation.Key != broker)
            .Select(observation =>
                (
                    observation.Key,
                    observation.Value.Links.FirstOrDefault(link => link.Broker == broker)
                        ?? new LinkStatus(broker, IsUp: false, null, null)
                )
            );

    /// <summary>True if the broker responded, or is unfenced and reachable from another broker.</summary>
    internal bool IsReachable(int broker) =>
        broker == Self
        || observations.ContainsKey(broker)
        || Unsampled.Contains(broker)
        || (!IsFenced(broker) && LinksTo(broker).Any(static each => each.Link.IsUp));

    internal bool IsFenced(int broker) => !image.Brokers.TryGetValue(broker, out var known) || known.IsFenced;

    /// <summary>Builds the explanation, with the causes sorted by severity and deduplicated.</summary>
    /// <param name="summarize">Builds the summary text from the sorted causes.</param>
    /// <param name="causes">The causes, root causes first. This order is kept within each severity.</param>
    internal Explanation<TFigures> ToExplanation<TFigures>(
        Func<List<Cause>, string> summarize,
        IEnumerable<Cause> causes,
        IEnumerable<TFigures> figures
    )
    {
        List<Cause> ordered =
        [
            .. causes
                .OrderByDescending(static cause => cause.Severity)
                .DistinctBy(static cause => (cause.Code, cause.Message)),
        ];
        var gaps = Missing.FindAll(gap =>
            gap.Broker is not { } broker
            || Unsampled.Contains(broker)
            || !ordered.Exists(cause => cause.Broker == broker)
        );
        return new Explanation<TFigures>(
            summarize(ordered),
            ordered,
            [.. figures],
            (long)Duration.TotalMilliseconds,
            gaps
        );
    }
}
