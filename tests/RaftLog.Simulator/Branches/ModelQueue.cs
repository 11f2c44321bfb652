using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// A share group with the default <c>latest</c>, on the real coordinator and delivery state. Its worker accepts a record
/// after writing its output, or rejects it, so that the output is a dead letter.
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
        var group = new ConfigResource(ConfigResourceType.Group, Name);
        var altered = Site.Decide(machine =>
            machine.DecideAlterConfigs(
                [new(group, [new(GroupConfigs.DeadLetterTopic, rejects ? Name : "")])],
                validateOnly: false
            )
        );
        Invariant.Check(altered[0].Error == ErrorCode.None);
        Join();
        foreach (var log in Site.Logs(ModelSite.Input))
            Await(done => log.Partition.Shares.Reset(Name, expectedEpoch: 0, Offset.Zero, done));
    }

    internal override long PositionIn(int partition) =>
        ProgressIn(Site.Logs(ModelSite.Input)[partition])?.StartOffset.Value ?? 0;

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

    private ShareResult Await(Action<Action<ShareResult>> start) =>
        Site.Cluster.Broker.Await(() =>
        {
            var result = new TaskCompletionSource<ShareResult>();
            start(result.SetResult);
            return result.Task;
        });
}
