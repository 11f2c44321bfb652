using RaftLog.Configs;
using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Hosts the <see cref="GroupMachine"/> of one <c>__consumer_offsets</c> partition in its shard, and executes its
/// decisions.
/// </summary>
internal sealed class HostedGroups(
    CoordinatorShard shard,
    CoordinatorServices services,
    SharedTopicView topics,
    IGroupObserver observer
) : HostedMachine
{
    private readonly GroupMachine _machine = new(services.Random.NewGuid, observer);
    private bool _isConfirming;

    /// <summary>True if the log was elected uncleanly, and no coordinator has written to it since.</summary>
    private bool _wasElected;

    /// <summary>The entry point for transactional offset commits and markers.</summary>
    internal OffsetTransactions Transactions => field ??= new OffsetTransactions(shard, this);

    private FencedCommits Fenced => field ??= new(shard, this, _machine, services);

    internal override int Count => _machine.GroupsCount;

    internal override string Contents =>
        $"{_machine.GroupsCount} groups with {_machine.OffsetsCount} committed offsets";

    /// <summary>True if the log would reject the due moves, which would reload the shard.</summary>
    private bool MustPostponeMoves => _machine.HasDueMoves && shard.Partition.LacksInSyncReplicas;

    internal override long? NextTimerMs => MustPostponeMoves ? null : _machine.NextTimerMs;

    internal override bool IsRebalancing => _machine.HasRebalancingGroup();

    internal override bool TryLoad(in LoadedRecord record)
    {
        if (GroupRecordCodec.Read(record.Key, record.Value) is not { } read)
            return false;
        if (record.TransactionOf is { } producerId)
            _machine.ReplayInTransaction(read, producerId);
        else
            _machine.Replay(read, record.TimestampMs);
        _wasElected =
            services.Cluster.Image.TryGetPartition(shard.Partition.Id, out var state)
            && state.Survivor is { } survivor
            && shard.Partition.EpochAt(record.Offset) < survivor.Epoch;
        if (_wasElected)
            _machine.MarkElected();
        return true;
    }

    internal override void LoadMarker(in TransactionMarker marker) =>
        _machine.ReplayTransactionEnd(marker.ProducerId, marker.Type == ControlRecordType.Commit);

    internal override void ApplyMetadata(MetadataImage image)
    {
        var configs = services.Cluster.Configs;
        var settings = CoordinatorSettings.From(configs.BrokerSettings(image)) with
        {
            DeletedTopicRetentionMs =
                image.Backup?.MayRestoreFromSource == true
                    ? long.MaxValue
                    : (long)services.DeletedTopicRetention.TotalMilliseconds,
        };
        _machine.Settings = image.TryGetTopic(shard.Partition.Id.TopicId, out var topic)
            ? settings with
            {
                RecordBytesMax = configs.TopicSettings(image, topic).Get(TopicConfigs.MaxMessageBytes),
                MayHaveLostGroups = topic.Branches.ContainsKey(shard.Partition.Id.Partition),
            }
            : settings;
        _machine.SettingsOf = groupId => configs.GroupSettings(image, groupId);
        _machine.Topics = topics.Of(image);
        if (_machine.IsMetadataConfirmed)
            Apply(_machine.DecideMetadataConfirmed(), services.Now);
        else
            ConfirmMetadata();
    }

    internal override void BeginLeading(in DecisionTime now) => _machine.BeginLeading(now);

    internal override void FireNextTimer(in DecisionTime now)
    {
        ConfirmMetadata();
        Apply(_machine.DecideNextTimer(now), now);
    }

    internal override void Unload(ErrorCode error)
    {
        foreach (var handle in _machine.DrainPendingRequests())
            ((ShardCall)handle).Fail(error);
        Transactions.End(error);
        Fenced.FailAll(error);
    }

    internal void Serve(GroupCall call, in DecisionTime now)
    {
        if (call.NamesMember || call.GivesPositions || !MustPostponeMoves)
            MoveOffsets(now, call.NamesMember);
        if (call.Offsets is null || !Fenced.TryHold(call, call.Offsets))
            Apply(call.Decide(_machine, now), now);
    }

    /// <summary>Starts the verification of a transaction's offset commit.</summary>
    internal void Admit(TransactionalCommit commit, in DecisionTime now)
    {
        MoveOffsets(now, namesMember: true);
        if (!Fenced.TryHold(commit, commit.Offsets))
            Transactions.Commit(commit);
    }

    /// <summary>Serves an offset commit whose transaction has been verified.</summary>
    internal void Serve(TransactionalCommit commit)
    {
        var now = services.Now;
        MoveOffsets(now, namesMember: true);
        Apply(commit.Decide(_machine, now), now, commit);
    }

    /// <summary>
    /// Confirms once that the local metadata is not older than the loaded records, so that a missing topic is a deleted
    /// topic. Requests do not wait for the controller. The next timer or metadata change repeats a failed attempt.
    /// </summary>
    private void ConfirmMetadata()
    {
        if (_machine.IsMetadataConfirmed || _isConfirming)
            return;
        if (Count == 0)
            Apply(_machine.DecideMetadataConfirmed(), services.Now);
        else
            _ = ConfirmWithControllerAsync();
    }

    /// <summary>An elected log may reject appends, so only a member's request removes its stale members.</summary>
    private void MoveOffsets(in DecisionTime now, bool namesMember)
    {
        if (_wasElected && namesMember)
        {
            _wasElected = false;
            _machine.MarkMembersStale();
        }

        if (_machine.HasDueMoves)
            Apply(_machine.DecideNextTimer(now), now);
    }

    private async Task ConfirmWithControllerAsync()
    {
        _isConfirming = true;
        Task call = services.Cluster.CallControllerAsync(PeerCallKind.ConfirmMetadata, default, CancellationToken.None);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shard.Post(this, () =>
        {
            if (call.IsCompletedSuccessfully)
            {
                ApplyMetadata(services.Cluster.Image);
                Apply(_machine.DecideMetadataConfirmed(), services.Now);
            }

            _isConfirming = false;
        });
    }

    private void Apply(GroupDecision decision, in DecisionTime now, TransactionalCommit? writer = null)
    {
        foreach (var record in decision.Records)
        {
            var (key, value) = GroupRecordCodec.Write(record);
            shard.Append(key, value, now.UnixMs, writer);
            if (writer is null)
                _machine.Replay(record, now.UnixMs);
            else
                _machine.ReplayInTransaction(record, writer.ProducerId);
        }

        foreach (var (handle, response) in decision.Responses)
        {
            if (decision.RespondsImmediately)
                ((ShardCall)handle).Respond(response);
            else
                shard.Respond((ShardCall)handle, response);
        }
    }
}
