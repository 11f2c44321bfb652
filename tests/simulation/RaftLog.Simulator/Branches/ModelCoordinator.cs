using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Runs the real <see cref="GroupMachine"/> on the real offsets topic, as <c>HostedGroups</c> does. The model decides
/// when it learns of new metadata, and when the controller confirms that metadata.
/// </summary>
internal sealed class ModelCoordinator : IGroupObserver
{
    private readonly ModelLog _log;
    private readonly EventLoop _loop;
    private readonly GroupMachine _machine;

    /// <summary>Loads the groups.</summary>
    internal ModelCoordinator(ModelCluster cluster, ModelLog log, MetadataImage image)
    {
        (_log, _loop, Image) = (log, cluster.Bucket.Loop, image);
        _machine = new GroupMachine(cluster.Broker.Metadata.NewTopicId, this)
        {
            Settings = new()
            {
                InitialRebalanceDelayMs = 0,
                DeletedTopicRetentionMs = (long)cluster.Bucket.Options.LongDelay.TotalMilliseconds,
            },
        };
        foreach (var record in log.ReadAll())
        {
            if (record.Marker is { } marker)
                _machine.ReplayTransactionEnd(marker.ProducerId, marker.Type == ControlRecordType.Commit);
            else if (GroupRecordCodec.Read(record.Key, record.Value) is { } read)
                Replay(read, record.TransactionOf);
        }

        _machine.Topics = TopicView.Empty.Next(image);
        _machine.BeginLeading(Now);
    }

    /// <summary>The metadata of the coordinator's broker, which may be stale.</summary>
    internal MetadataImage Image { get; private set; }

    private DecisionTime Now => new(_loop.NowMs, (long)_loop.Now.TotalMilliseconds);

    public void RebalanceStarted(string groupId, GroupRebalanceReason reason) { }

    public void RebalanceCompleted(string groupId, int generation, int members) { }

    public void MemberJoined(in MemberIdentity member, int members) { }

    public void MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members)
    {
        if (departure.Reason == GroupRebalanceReason.PartitionBranched)
            _loop.Statistics.Sometimes("member removed");
    }

    public void OffsetsCommitted(string groupId, int partitions) { }

    public void OffsetsRemoved(string groupId, int partitions) { }

    public void OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition)
    {
        _loop.Statistics.Sometimes("offset moved");
        _loop.Note($"{groupId} moves in {partition} from {oldPosition} to {newPosition}");
    }

    /// <summary>Delivers an image. If it <paramref name="confirms"/>, the coordinator knows it is current.</summary>
    internal void Apply(MetadataImage image, bool confirms)
    {
        (Image, _machine.Topics) = (image, _machine.Topics.Next(image));
        if (confirms || _machine.IsMetadataConfirmed)
            Execute(_machine.DecideMetadataConfirmed());
        FireTimers();
    }

    /// <summary>Sends a request, and lets time pass until it has a response. A transaction has a producer.</summary>
    internal T Call<T>(
        Func<GroupMachine, GroupCaller, DecisionTime, GroupDecision> decide,
        ProducerIdentity? producer = null
    )
    {
        var request = new Request();
        FireTimers();
        Execute(decide(_machine, new(request, Version: 3, "model", "/127.0.0.1"), Now), producer);
        while (request.Response is null)
        {
            _loop.Pass(TimeSpan.FromSeconds(1), slack: TimeSpan.Zero);
            FireTimers();
        }

        return (T)request.Response;
    }

    internal void EndTransaction(TransactionMarker marker, MarkerKind kind)
    {
        _log.AppendMarker(marker, kind);
        _machine.ReplayTransactionEnd(marker.ProducerId, marker.Type == ControlRecordType.Commit);
    }

    private void FireTimers()
    {
        while (_machine.NextTimerMs <= Now.UptimeMs)
            Execute(_machine.DecideNextTimer(Now));
    }

    private void Execute(GroupDecision decision, ProducerIdentity? producer = null)
    {
        var options = producer is var (id, epoch)
            ? new RecordBatchOptions
            {
                ProducerId = id,
                ProducerEpoch = epoch,
                BaseSequence = -1,
                IsTransactional = true,
            }
            : null;
        if (decision.Records.Count > 0)
            Invariant.Check(_log.TryAppend([.. decision.Records.Select(GroupRecordCodec.Write)], options));
        foreach (var record in decision.Records.OfType<OffsetRecord>())
            _loop.Note($"{record.GroupId} stores {record.Committed?.Position} on {record.Committed?.Branch}");
        foreach (var record in decision.Records)
            Replay(record, producer?.Id);
        foreach (var (handle, response) in decision.Responses)
            ((Request)handle).Response = response;
    }

    private void Replay(GroupRecord record, long? producerId)
    {
        if (producerId is { } id)
            _machine.ReplayInTransaction(record, id);
        else
            _machine.Replay(record, _loop.NowMs);
    }

    private sealed class Request : IRequestHandle
    {
        internal object? Response { get; set; }
    }
}
