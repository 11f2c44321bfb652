using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// A share group with the default <c>latest</c>, on the real coordinator and delivery state. Its worker accepts a
/// record after writing its output, or rejects it, so that the output is a dead letter.
/// </summary>
/// <param name="site">The clusters.</param>
/// <param name="name">The group.</param>
/// <param name="rejects">False for a group without a dead-letter topic.</param>
internal sealed class ModelQueue(ModelSite site, string name, bool rejects) : ModelProcessor(site, name), IShareHost
{
    private const string Member = "worker";

    private static readonly ShareSettings Settings = new() { HasDeadLetters = true, StoresFailures = true };

    private readonly Queue<Action> _deadLetters = new();
    private ModelBroker? _broker;

    public ShareSettings SettingsOf(PublishedPartition partition, string groupId) => Settings;

    public void WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed)
    {
        var (broker, output) = (Site.Cluster.Broker, Process(RecordsIn(records.Batches, records.Ranges)));
        _deadLetters.Enqueue(() =>
        {
            if (broker != Site.Cluster.Broker)
                return;
            Write(output);
            broker.Run(() => completed(new(IsWritten: true)));
        });
    }

    internal override bool Step(int recordsMax, bool commits)
    {
        if (_deadLetters.Count > 0)
        {
            Finish();
            return false;
        }

        Join();
        return Site.Logs(ModelSite.Input)
            .ConvertAll(log => Work(log, recordsMax, commits))
            .TrueForAll(static isDone => isDone);
    }

    internal override void StartAtZero()
    {
        Configure(Site);
        Join();
        foreach (var log in Site.Logs(ModelSite.Input))
            Await(done => log.Partition.Shares.Reset(Name, expectedEpoch: 0, Offset.Zero, done));
    }

    internal override long PositionIn(int partition) =>
        ProgressIn(Site.Logs(ModelSite.Input)[partition])?.StartOffset.Value ?? 0;

    internal override Dictionary<TopicPartition, (long Offset, string Metadata)> ReadPositions(
        List<TopicPartition> partitions
    )
    {
        Join();
        return (
            from partition in partitions
            let progress = ProgressIn(Site.Logs(partition.Topic)[partition.Partition])
            where progress is not null
            select (partition, (progress.StartOffset.Value, ""))
        ).ToDictionary();
    }

    /// <summary>Sets the group's start offsets in a standby, as a reset does.</summary>
    internal void CopyStarts(ModelSite standby, List<MirroredOffset> starts)
    {
        Configure(standby);
        standby.Cluster.Broker.ServeShareGroups(this);
        foreach (var start in starts)
        {
            var (log, topic) = (
                standby.Logs(start.Topic)[start.Partition],
                standby.Cluster.Image.TopicsById[start.TopicId]
            );
            standby.Coordinator.Call<ShareGroupView>(
                (machine, caller, _) => machine.Shares.DecideReset(caller, Name, [topic])
            );
            Await(
                done => log.Partition.Shares.Reset(Name, ProgressIn(log)?.Epoch ?? 0, new Offset(start.Offset), done),
                standby
            );
        }
    }

    internal override void Finish()
    {
        while (_deadLetters.TryDequeue(out var write))
            write();
    }

    private static List<LoggedRecord> RecordsIn(
        IEnumerable<ReadOnlyMemory<byte>> batches,
        IReadOnlyList<ShareRange> ranges
    ) =>
        [
            .. batches
                .SelectMany(static batch => ModelLog.Parse(batch.Span))
                .Where(record =>
                    ranges.Any(range => range.First.Value <= record.Offset && record.Offset < range.End.Value)
                ),
        ];

    private ShareProgress? ProgressIn(ModelLog log) =>
        log.Partition.Shares.Progress.FirstOrDefault(each => each.GroupId == Name);

    private void Configure(ModelSite site) =>
        site.SetConfig(new(ConfigResourceType.Group, Name), GroupConfigs.DeadLetterTopic, rejects ? Name : "");

    private void Join()
    {
        if (_broker != Site.Cluster.Broker)
            (_broker = Site.Cluster.Broker).ServeShareGroups(this);
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = Name,
            MemberId = Member,
            SubscribedTopicNames = [ModelSite.Input],
        };
        Site.Coordinator.Call<ShareGroupHeartbeatResponse>(
            (machine, caller, now) => machine.Shares.DecideHeartbeat(caller, request, now)
        );
    }

    /// <summary>Returns true if the partition has no unfinished record.</summary>
    private bool Work(ModelLog log, int recordsMax, bool commits)
    {
        var (shares, records) = (log.Partition.Shares, new Acquisition(Member, recordsMax, false, true));
        using var fetch = new ShareFetch(Name, records, bytesMax: 1 << 20);
        if (Await(done => shares.Acquire(fetch, done)).Error == ErrorCode.GroupIdNotFound)
        {
            Initialize(log);
            return false;
        }

        var output = Process(RecordsIn(records.Batches, records.Ranges));
        Write(rejects ? [] : output);
        var type = rejects ? AcknowledgeType.Reject : AcknowledgeType.Accept;
        List<Acknowledgement> outcomes =
        [
            .. records.Ranges.Select(each => new Acknowledgement(each.First, each.End, type)),
        ];
        if (outcomes.Count == 0)
            Site.Loop.Pass(TimeSpan.FromSeconds(1), slack: TimeSpan.Zero);
        else if (commits)
            Await(done => shares.Acknowledge(Name, Member, outcomes, done));
        else
            Site.Cluster.Broker.Run(() => shares.ReleaseAll(Name, Member, SessionEnd.Closed));
        return ProgressIn(log)?.LagAt(new Offset(log.StableEnd)) == 0;
    }

    private void Initialize(ModelLog log)
    {
        var (id, view) = (
            log.Partition.Id,
            Site.Coordinator.Call<ShareGroupView>((machine, caller, _) => machine.Shares.DecideView(caller, Name))
        );
        if (view.StartOffsetIn(id.TopicId, id.Partition) is not { } start)
            return;
        Site.Loop.Statistics.Sometimes("queue without state");
        Await(done => log.Partition.Shares.Reset(Name, expectedEpoch: 0, new(start < 0 ? log.StableEnd : start), done));
    }

    private ShareResult Await(Action<Action<ShareResult>> start, ModelSite? site = null) =>
        (site ?? Site).Cluster.Broker.Await(() =>
        {
            var result = new TaskCompletionSource<ShareResult>();
            start(result.SetResult);
            return result.Task;
        });
}
