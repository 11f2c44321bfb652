using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using RaftLog.Server.Cluster;
using RaftLog.Server.Security;
using RaftLog.Server.Taps;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>All that the brokers have seen for one question. Those who judge by it ask nobody.</summary>
/// <param name="image">The metadata at its end.</param>
/// <param name="question">What they were to watch.</param>
/// <param name="watches">Of those that answered, by broker.</param>
internal sealed class Inquiry(MetadataImage image, WatchQuestion question, SortedDictionary<int, BrokerWatch> watches)
{
    private readonly ILookup<PartitionId, (int Broker, ReplicaWatch Replica)> _replicas =
        watches.SelectMany(static watch => watch.Value.Replicas.Select(replica => (watch.Key, replica))).ToLookup(static each => each.replica.Partition);

    private readonly ILookup<RaftGroupId, ReplicaLog> _logs = watches
        .SelectMany(static watch => watch.Value.Logs is { } logs ? ReplicaLogsCodec.DecodeAnswer(new NodeId(watch.Key), logs) : [])
        .ToLookup(static log => log.Group);

    internal MetadataImage Image => image;

    internal TimeSpan Duration => question.Duration;

    internal IReadOnlyDictionary<int, BrokerWatch> Watches => watches;

    /// <summary>Those that were looked at.</summary>
    internal IEnumerable<PartitionId> Partitions => question.Partitions.Select(static each => each.Id);

    internal List<Gap> Missing { get; init; } = [];

    /// <summary>The broker that was asked.</summary>
    internal required int Self { get; init; }

    /// <summary>Brokers that answered, and did not watch.</summary>
    internal HashSet<int> Unwatched { get; init; } = [];

    /// <summary>Whether the caller may describe a topic.</summary>
    internal Func<string, bool> Sees { get; init; } = static _ => true;

    /// <summary>Whether the caller may know who has which quota.</summary>
    internal bool SeesQuotas { get; init; } = true;

    /// <summary>By producer: what coordinators tell the caller of the transactions that were found open.</summary>
    internal Dictionary<long, KnownTransaction> Transactions { get; } = [];

    internal static async Task<Inquiry> MakeAsync(ApiRequest request, WatchQuestion question)
    {
        var (reports, missing) = await request.Services.Reports.GatherAsync(request, new ReportQuestion(Watch: question));
        SortedDictionary<int, BrokerWatch> watches = [];
        foreach (var report in reports)
        {
            if (report.Watch is { } watch) watches[report.Broker] = watch;
            else missing.Add(new Gap(report.Broker, $"Broker {report.Broker} does not watch: {TrafficTaps.OpenMax} others have asked it to, or it runs a release that cannot."));
        }

        var inquiry = new Inquiry(request.Services.Image, question, watches)
        {
            Self = request.Services.Handlers.Cluster.SelfId.Value,
            Missing = missing,
            Unwatched = [.. reports.Where(static report => report.Watch is null).Select(static report => report.Broker)],
            Sees = request.Caller.Sees,
            SeesQuotas = request.Caller.May(AclOperation.DescribeConfigs, AclResource.Cluster, IAuthorizer.ClusterName),
        };
        List<long> producers = [.. watches.Values.SelectMany(static watch => watch.Replicas).Select(static each => each.Led?.Transaction?.ProducerId).OfType<long>().Distinct()];
        if (producers.Count == 0) return inquiry;
        foreach (var known in await KnownTransaction.FindAsync(request, watches.Keys, producers)) inquiry.Transactions[known.ProducerId] = known;
        return inquiry;
    }

    /// <summary>The replicas of a partition on the brokers that watched.</summary>
    internal IEnumerable<(int Broker, ReplicaWatch Replica)> ReplicasOf(PartitionId partition) => _replicas[partition];

    /// <summary>The election state of a partition's replicas and witnesses, on the brokers that report it.</summary>
    internal IEnumerable<ReplicaLog> LogsOf(PartitionId partition) => _logs[partition.Group];

    /// <summary>What those that watched say of their way to a broker.</summary>
    internal IEnumerable<(int From, LinkStatus Link)> LinksTo(int broker) => watches
        .Where(watch => watch.Key != broker)
        .Select(watch => (watch.Key, watch.Value.Links.FirstOrDefault(link => link.Broker == broker) ?? new LinkStatus(broker, IsUp: false, null, null)));

    /// <summary>True for a broker that answered, or that the cluster has in use and somebody reaches.</summary>
    internal bool IsThere(int broker) =>
        broker == Self || watches.ContainsKey(broker) || Unwatched.Contains(broker) || (!IsFenced(broker) && LinksTo(broker).Any(static each => each.Link.IsUp));

    internal bool IsFenced(int broker) => !image.Brokers.TryGetValue(broker, out var known) || known.IsFenced;

    /// <summary>Puts causes in order, and says each once.</summary>
    /// <param name="answer">Takes them, in that order.</param>
    /// <param name="causes">Within each severity, what explains more comes first.</param>
    /// <param name="figures">The numbers.</param>
    internal Explanation<TFigures> Conclude<TFigures>(Func<List<Cause>, string> answer, IEnumerable<Cause> causes, IEnumerable<TFigures> figures)
    {
        List<Cause> ordered = [.. causes.OrderByDescending(static cause => cause.Severity).DistinctBy(static cause => (cause.Code, cause.Message))];
        var gaps = Missing.FindAll(gap => gap.Broker is not { } broker || Unwatched.Contains(broker) || !ordered.Exists(cause => cause.Broker == broker));
        return new Explanation<TFigures>(answer(ordered), ordered, [.. figures], (long)Duration.TotalMilliseconds, gaps);
    }
}
