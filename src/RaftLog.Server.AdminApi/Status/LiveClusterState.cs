using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Cluster;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Status;

/// <summary>
/// The metadata, corrected by the brokers' reports on their replicas and peers (ADR 0032). The lists, counters and
/// health verdicts of the admin API, the console and the CLI all come from this class.
/// </summary>
internal sealed class LiveClusterState
{
    /// <summary>Longer than a leadership transfer takes, and shorter than an operator notices.</summary>
    private static readonly TimeSpan TransferGrace = TimeSpan.FromMilliseconds(250);

    private readonly Leadership _leadership;
    private readonly HashSet<int> _reachable;
    private readonly Dictionary<int, LeadershipReport> _leaderships = [];
    private readonly Dictionary<PartitionId, (int Broker, ReportedLeadership State)> _leaders = [];
    private readonly HashSet<(int Broker, PartitionId Partition)> _notLed = [];
    private LiveClusterState? _earlier;

    private LiveClusterState(ApiServices services, MetadataImage image, (List<BrokerReport>, List<Gap>) responses)
    {
        (_leadership, Image, (Reports, Missing)) = (services.Leadership, image, responses);

        // A report alone proves nothing: a wiped broker responds before it has registered, but does not list itself.
        _reachable =
        [
            services.Cluster.SelfId.Value,
            .. Reports.SelectMany(static report => report.Leadership?.Reachable ?? [report.Broker]),
        ];
        Reports.ForEach(Add);
        Missing = Missing.ConvertAll(gap =>
            gap.Broker is { } id && IsDown(id) && !image.Brokers[id].IsFenced
                ? new Gap(id, $"Broker {id} is unreachable.")
                : gap
        );

        // The metadata group quiesces too, so its leader may not have noticed the loss of its majority.
        var (controller, voters) = (services.Cluster.Controller.Value, services.Quorum.Status.Configuration.Voters);
        HasMetadataQuorum = voters.Count(voter => _reachable.Contains(voter.Node.Value)) > voters.Count / 2;
        Controller = HasMetadataQuorum && _reachable.Contains(controller) ? controller : null;
        if (Controller is not null && !services.Cluster.IsStale)
            return;
        var (self, unreachable) = (services.Cluster.SelfId, image.Brokers.Keys.Except(_reachable).ToList());
        StaleNotice =
            (
                Controller is null
                    ? $"Broker {self} has no controller, so its metadata may be stale."
                    : $"The disk of broker {self} has failed, so its metadata may be stale. Connect to another broker."
            )
            + (
                unreachable.Count == 0
                    ? ""
                    : $" It cannot reach {Phrases.Brokers(unreachable)}, whose replicas are shown as offline."
            );
        Missing.Insert(0, new Gap(null, StaleNotice));
    }

    internal MetadataImage Image { get; }

    internal List<BrokerReport> Reports { get; }

    internal List<Gap> Missing { get; }

    internal int? Controller { get; }

    /// <summary>The balancer's state; null unless the controller responded with its vitals.</summary>
    internal BalancerStatus? Balancer => Controller is { } controller ? ReportOf(controller)?.Vitals?.Balancer : null;

    internal List<int> ExcludedFromBalancing =>
        [.. Image.Brokers.Keys.Where(id => Image.IsExcludedFromBalancing(new(id)))];

    /// <summary>True if enough metadata voters are reachable to elect a controller.</summary>
    internal bool HasMetadataQuorum { get; }

    /// <summary>The warning to show with this state, or null if the metadata is current.</summary>
    internal string? StaleNotice { get; }

    /// <summary>
    /// Queries all brokers for their leaderships, and for the other parts of <paramref name="query"/>.
    /// </summary>
    internal static Task<LiveClusterState> CollectAsync(ApiRequest request, BrokerReportRequest query) =>
        CollectAsync(
            request.Services,
            request.Caller.Client,
            request.Image,
            request.Image.Brokers.Values,
            query,
            request.Aborted
        );

    /// <summary>Queries only <paramref name="brokers"/>. The other brokers are judged by their heartbeats.</summary>
    internal static async Task<LiveClusterState> CollectAsync(
        ApiServices services,
        ClientIdentity client,
        MetadataImage image,
        IEnumerable<BrokerImage> brokers,
        BrokerReportRequest query,
        CancellationToken cancellationToken
    )
    {
        query = query with { Leadership = new(IsComplete: services.Cluster.Controller.IsNone) };
        var first = await QueryAsync();
        if (!first._notLed.Any(each => first.MayBeTransferring(each.Partition)))
            return first;

        // A routine leadership transfer must not look like an outage, so a partition that could have a leader counts
        // as leaderless only if it has none twice in a row.
        await Task.Delay(TransferGrace, services.Time, cancellationToken);
        var second = await QueryAsync();
        second._earlier = first;
        return second;

        async Task<LiveClusterState> QueryAsync() =>
            new(services, image, await services.Reports.GatherAsync(client, brokers, query, cancellationToken));
    }

    /// <summary>True if the broker is fenced, or no responding broker receives its heartbeats.</summary>
    internal bool IsDown(int broker) =>
        !_reachable.Contains(broker) || !Image.Brokers.TryGetValue(broker, out var known) || known.IsFenced;

    internal BrokerReport? ReportOf(int broker) => Reports.Find(report => report.Broker == broker);

    internal BrokerAvailability AvailabilityOf(int broker) =>
        IsDown(broker) ? BrokerAvailability.Down
        : ReportOf(broker) is null ? BrokerAvailability.Silent
        : BrokerAvailability.Up;

    /// <summary>Returns the state of every partition of the given topics, in order.</summary>
    internal List<PartitionSummary> PartitionsOf(IEnumerable<TopicImage> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions, Summarize)];

    private void Add(BrokerReport report)
    {
        if (report.Leadership is not { } leadership || IsDown(report.Broker))
            return;
        _leaderships[report.Broker] = leadership;
        _notLed.UnionWith(leadership.NotLed.Select(id => (report.Broker, id)));
        foreach (var led in leadership.Led)
        {
            if (!_leaders.TryGetValue(led.Id, out var other) || other.State.Term < led.Term)
                _leaders[led.Id] = (report.Broker, led);
        }
    }

    private PartitionSummary Summarize(TopicImage topic, PartitionImage partition)
    {
        var id = new PartitionId(topic.Id, partition.Index);
        var view = PartitionView.Of(_leadership, Image, topic, partition, listener: null, short.MaxValue);
        int? leader = null;
        if (_leaders.TryGetValue(id, out var led))
        {
            leader = led.Broker;
            view = view with
            {
                LeaderEpoch = led.State.Term,
                InSync = [.. view.Replicas.Intersect(led.State.InSync.Append(led.Broker))],
            };
        }
        else if (StillLeads(view.LeaderId, id, partition))
        {
            leader = view.LeaderId;
        }
        else if (_earlier?.Summarize(topic, partition) is { Leader: not null } earlier)
        {
            return earlier;
        }

        view.Offline.Clear();
        foreach (var replica in view.Replicas)
        {
            if (!IsDown(replica))
                continue;
            view.Offline.Add(replica);
            view.InSync.Remove(replica);
        }

        var isConfirmed = leader is { } broker && _leaderships.ContainsKey(broker);
        return new(topic, partition, leader, view, IsStale: Controller is null && !isConfirmed);
    }

    /// <summary>True unless a report or a missing majority contradicts the last known leader.</summary>
    private bool StillLeads(int broker, PartitionId id, PartitionImage partition) =>
        !IsDown(broker)
        && _leaderships.GetValueOrDefault(broker) is not { IsComplete: true }
        && !_notLed.Contains((broker, id))
        && HasQuorum(partition);

    private bool MayBeTransferring(PartitionId id) =>
        !_leaders.ContainsKey(id)
        && Image.TryGetPartition(id.Group, out var partition)
        && partition.State.Voters.Length > 1
        && HasQuorum(partition);

    private bool HasQuorum(PartitionImage partition)
    {
        var reachable = 0;
        foreach (var voter in partition.State.Voters)
            reachable += _reachable.Contains(voter.Node.Value) ? 1 : 0;
        return reachable >= Leadership.VotesNeeded(partition);
    }
}
