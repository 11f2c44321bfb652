using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Handles brokers' RPCs to the controller: registration, heartbeats, partition reports, producer id allocation and
/// topic auto-creation. Registered on every broker, but only the controller's pump makes decisions.
/// </summary>
/// <param name="group">The metadata Raft group.</param>
/// <param name="decider">Runs metadata decisions while this broker is the controller.</param>
/// <param name="sessions">The heartbeat sessions; null for a standalone broker, which sends no heartbeats.</param>
/// <param name="clocks">Tracks clock skew between brokers.</param>
/// <param name="voters">The brokers the cluster was formed with.</param>
/// <param name="clusterId">The cluster id, for logging.</param>
internal sealed class ControllerRpcHandler(
    MetadataState state,
    StateMachineReplica group,
    MetadataDecider decider,
    UpgradeConsents upgrade,
    BrokerSessions? sessions,
    BrokerClocks clocks,
    ImmutableSortedSet<int> voters,
    string clusterId,
    RandomSource random,
    ILogger logger
)
{
    private Guid? _rollbackId;

    /// <summary>This broker's <c>cluster.holdFormatLevel</c>. Other brokers report theirs in heartbeats.</summary>
    internal bool HoldsFormatLevel { get; init; }

    /// <summary>True if this broker's data directory was rolled back, until it has registered.</summary>
    internal required Func<bool> WasRolledBack { get; init; }

    internal required TimeProvider Calendar { get; init; }

    internal void Register(PeerCallDispatcher dispatcher)
    {
        dispatcher.RegisterController(PeerCallKind.RegisterBroker, RegisterBrokerAsync);
        dispatcher.RegisterController(PeerCallKind.BrokerHeartbeat, HeartbeatAsync);
        dispatcher.RegisterController(PeerCallKind.StoreSchemaId, StoreSchemaIdAsync);
        dispatcher.RegisterController(PeerCallKind.AllocateProducerIds, async (from, _, token) =>
            ProducerIdBlockCodec.Encode(
                await decider.DecideAsync(
                    m => m.DecideAllocateProducerIds(from.Node, (ulong)(random.NextInt64() & long.MaxValue)),
                    token
                )
            )
        );
        dispatcher.RegisterController(PeerCallKind.AutoCreateTopics, async (_, request, token) =>
        {
            ImmutableArray<NewTopic> topics =
            [
                .. TopicNamesCodec
                    .Decode(request)
                    .Select(name => new NewTopic { Name = name, Id = random.NewTopicId() }),
            ];
            return CreatedTopicsCodec.Encode(
                await decider.DecideAsync(m => m.DecideAutoCreateTopics(topics, SeedsOf(m)), token)
            );
        });
        dispatcher.RegisterController(PeerCallKind.CreateInternalTopic, async (_, request, token) =>
        {
            if (TopicNamesCodec.Decode(request) is not [var name])
                throw new MalformedMessageException("Expected exactly one topic in the request.");
            return CreatedTopicsCodec.Encode([
                await decider.DecideAsync(
                    m => m.DecideCreateInternalTopic(name, random.NewTopicId(), SeedsOf(m)),
                    token
                ),
            ]);
        });
        dispatcher.RegisterController(PeerCallKind.ConfirmTopicDeletions, async (from, request, token) =>
        {
            var ids = TopicIdsCodec.Decode(request);
            return ResultCodec.Encode(
                await decider.DecideAsync(m => m.DecideConfirmTopicDeletions(from.Node, ids), token)
            );
        });
        dispatcher.RegisterController(PeerCallKind.ReportPartitions, async (from, request, token) =>
        {
            var rows = PartitionReportsCodec.Decode(request);
            return ResultCodec.Encode(await decider.DecideAsync(m => m.DecideReportPartitions(from.Node, rows), token));
        });
        dispatcher.RegisterController(PeerCallKind.ConfirmMetadata, async (_, _, _) =>
            await group.ConfirmLeadingAsync()
                ? ReadOnlyMemory<byte>.Empty
                : throw new MetadataUnavailableException(ErrorCode.NotController)
        );
    }

    /// <summary>
    /// Returns the intended number of metadata voters. An internal topic is created only once that many brokers have
    /// registered, or as many as the topic's replication factor if that is lower.
    /// </summary>
    private int SeedsOf(MetadataMachine machine) =>
        Math.Max(1, machine.Image.MetadataVoters.IsEmpty ? voters.Count : machine.Image.MetadataVoters.Count);

    private async ValueTask<ReadOnlyMemory<byte>> RegisterBrokerAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var (incarnation, broker) = RegistrationRequest.Decode(request);
        if (broker.Id != from.Node || broker.NodeUuid != from.NodeUuid)
            return ResultCodec.Encode(
                new MetadataResult(ErrorCode.InvalidRegistration, $"Broker {from.Node} cannot register as {broker.Id}.")
            );
        if (upgrade.IsPending)
            return ResultCodec.Encode(upgrade.Postpone(broker, incarnation));
        if (state.Committed.FormatLevel == 0)
        {
            var wasFormed = false;
            await decider.DecideAsync(
                m =>
                {
                    wasFormed = m.Image.FormatLevel > 0;
                    return m.DecideForm(voters);
                },
                cancellationToken
            );
            if (!wasFormed)
                ControllerLog.Formed(logger, clusterId, string.Join(", ", voters));
        }

        // This comes before the check for a second process, whose error would advise stopping the successor.
        if (ClusterDecisions.CheckDirectory(state.Committed, broker) is { } replaced)
            return ResultCodec.Encode(replaced);
        BeginSessionsIfLeader();
        if (sessions is not null && !sessions.MayRegister(broker.Id, incarnation))
        {
            return ResultCodec.Encode(
                new MetadataResult(
                    ErrorCode.DuplicateBrokerRegistration,
                    $"Another process is registered as broker {broker.Id} and contacted the controller within the last second."
                )
            );
        }

        sessions?.Registering(broker.Id);
        if (WasRolledBack())
            await decider.DecideAsync(m => RecordRollback(m.Image), cancellationToken);
        var result = await decider.DecideRegistrationAsync(
            m => m.DecideRegisterBroker(broker with { IsFenced = StartsFenced(m.Image, broker) }),
            cancellationToken
        );

        // Each term begins with a grace period, in which an unfenced broker need not be running.
        if (result.Error == ErrorCode.DuplicateBrokerRegistration && sessions?.HasSession(broker.Id) == false)
            result = new MetadataResult(
                ErrorCode.NotController,
                $"The controller was just elected, and does not know yet whether the previous broker {broker.Id} is running."
            );
        if (!result.Succeeded)
            return ResultCodec.Encode(result);
        sessions?.Registered(broker.Id, incarnation, state.CommittedIndex);
        await RaiseFormatLevelAsync(cancellationToken);
        ControllerLog.BrokerRegistered(logger, broker.Id.Value, broker.NodeUuid.ToKafkaString());
        return ResultCodec.Encode(result);
    }

    /// <summary>
    /// After a rollback of the whole cluster, a controller that was rolled back accepts the first registration. So the
    /// record precedes every broker's start, even if that controller then fails. Runs on the controller's pump.
    /// </summary>
    private Decision<bool> RecordRollback(MetadataImage image) =>
        (_rollbackId ??= random.NewGuid()) == image.RecoveryId
            ? new([], false)
            : BackupDecisions.RecordRollback(image, _rollbackId.Value, Calendar.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Raises the format level once every broker supports a higher level, unless a broker holds it.</summary>
    private async Task RaiseFormatLevelAsync(CancellationToken cancellationToken)
    {
        var before = state.Committed.FormatLevel;
        if (!MayRaise(state.Committed))
            return;
        await decider.DecideAsync(
            m => MayRaise(m.Image) ? m.DecideRaiseFormatLevel() : new([], MetadataResult.Done),
            cancellationToken
        );
        if (state.Committed.FormatLevel is var level && level > before)
            ControllerLog.FormatLevelRaised(logger, level);

        bool MayRaise(MetadataImage image) =>
            image.SupportedFormatLevel() > image.FormatLevel
            && !HoldsFormatLevel
            && sessions?.AcceptsNewFormatLevel(image) != false;
    }

    /// <summary>
    /// A broker starts fenced until it reports that it has caught up. An unfenced broker that restarts with the same
    /// data directory stays unfenced.
    /// </summary>
    private bool StartsFenced(MetadataImage image, BrokerImage broker) =>
        sessions is not null
        && !(image.TryGetBroker(broker.Id, out var known) && known.NodeUuid == broker.NodeUuid && !known.IsFenced);

    private async ValueTask<ReadOnlyMemory<byte>> HeartbeatAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        BeginSessionsIfLeader();
        var heartbeat = BrokerHeartbeatMessage.Decode(request);
        var isKnown = state.Committed.TryGetBroker(from.Node, out var broker) && broker.NodeUuid == heartbeat.NodeUuid;
        if (!isKnown || sessions is null || !sessions.RecordHeartbeat(from.Node, heartbeat))
            return new[] { (byte)BrokerHeartbeatStatus.Unknown };
        clocks.RecordClock(from.Node, heartbeat.Clock);
        await RaiseFormatLevelAsync(cancellationToken);
        if (sessions.PendingFenceChange(broker!) is { } isFenced)
        {
            await decider.DecideAsync(m => m.DecideFenceBroker(from.Node, isFenced), cancellationToken);
            ControllerLog.FenceChanged(logger, from.Node.Value, isFenced ? "fenced: it is stopping" : "unfenced");
            return new[] { (byte)(isFenced ? BrokerHeartbeatStatus.Fenced : BrokerHeartbeatStatus.Active) };
        }

        return new[] { (byte)(broker!.IsFenced ? BrokerHeartbeatStatus.Fenced : BrokerHeartbeatStatus.Active) };
    }

    private void BeginSessionsIfLeader()
    {
        var status = group.Status;
        if (status.CanServe)
            sessions?.BeginTerm(status.Term, status.CommitIndex);
    }

    private async ValueTask<ReadOnlyMemory<byte>> StoreSchemaIdAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        if (MetadataRecordCodec.Read(request) is not [SchemaIdRecord record])
            throw new MalformedMessageException("Expected exactly one schema id in the request.");
        return ResultCodec.Encode(
            await decider.DecideAsync(
                _ => new Decision<MetadataResult>([record], MetadataResult.Done),
                cancellationToken
            )
        );
    }
}
