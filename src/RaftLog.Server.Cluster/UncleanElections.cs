using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Replication.Hosting;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Describes this broker's replicas of a partition (<see cref="UncleanRecovery.Describe"/>). May block.
/// </summary>
internal delegate IReadOnlyList<ReplicaDescription> ReplicaFinder(
    RaftGroupId group,
    TopicPartition name,
    Term survivedIn
);

/// <summary>
/// Recovers partitions that have permanently lost their majority from the best surviving log (ADR 0013). Surveys the
/// replicas, logs the possible data loss, runs the controller's decision and waits for the new leaders.
/// </summary>
/// <param name="find">Describes the local replicas.</param>
/// <param name="hasOpenedPartitions">
/// False while this broker is starting, when its intact replicas would seem missing or corrupt.
/// </param>
/// <param name="peers">The inter-broker RPC client.</param>
internal sealed class UncleanElections(
    IClusterMetadata cluster,
    ReplicaFinder find,
    Func<bool> hasOpenedPartitions,
    IPeerCalls peers,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>A broker that supports this format level describes no replicas before it has opened them.</summary>
    private const int RejectsWhileStartingLevel = 8;

    /// <summary>
    /// The timeout for asking brokers to describe their replicas. A live broker responds within milliseconds unless it
    /// must open a log first.
    /// </summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs unclean elections. Controller only.</summary>
    /// <param name="requested">The partitions, or null for all leaderless partitions.</param>
    /// <param name="timeout">The request timeout.</param>
    /// <exception cref="MetadataUnavailableException">This broker is no longer the controller.</exception>
    /// <exception cref="TimeoutException">The timeout expired before the decision was committed.</exception>
    internal async Task<ImmutableArray<ElectionResult>> ElectAsync(
        ImmutableArray<(string Topic, int Partition)>? requested,
        TimeSpan timeout
    )
    {
        // Start the timer first: the survey counts toward the timeout.
        var limit = Task.Delay(timeout, time);
        var replaced = requested is { } named
            ? await cluster
                .DecideAsync(machine => machine.DecideReplaceUnregisteredSoleReplicas(named), CancellationToken.None)
                .WaitAsync(timeout, time)
            : [];
        var survey = await SurveyAsync(cluster.Image, requested);
        while (
            replaced.Except(survey.Logs.Where(static log => !log.IsCorrupt).Select(static log => log.Group)).Any()
            && !limit.IsCompleted
        )
        {
            await Task.Delay(PollInterval, time);
            survey = await SurveyAsync(cluster.Image, requested);
        }

        var decided = cluster.DecideAsync(
            machine =>
            {
                var decision = machine.DecideUncleanElection(requested, survey);
                foreach (var result in decision.Result)
                    LogElection(result);
                return decision;
            },
            CancellationToken.None
        );
        if (await Task.WhenAny(decided, limit) != decided)
            throw new TimeoutException();
        var results = await decided;
        while (results.Any(result => !HasLeader(result)))
        {
            if (limit.IsCompleted)
                return [.. results.Select(result => HasLeader(result) ? result : AsTimedOut(result))];
            await Task.Delay(PollInterval, time);
        }

        return results;
    }

    /// <summary>Handles the <see cref="PeerCall"/> from another broker.</summary>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var groups = ReplicaLogsCodec.DecodeRequest(request);
        return ReplicaLogsCodec.EncodeResponse(await DescribeLocalReplicasAsync(cluster.Image, groups));
    }

    /// <summary>
    /// Logs the possible data loss before the decision is proposed, so that it is recorded whatever the outcome.
    /// </summary>
    private void LogElection(ElectionResult result)
    {
        if (result.Survivor is not { } survivor)
            return;
        var others =
            survivor.KnownEnd > survivor.End
                ? $"other replicas that responded had records up to offset {survivor.KnownEnd.Value - 1}"
                : "no other replica that responded had more records";
        Log.GoesOnFromSurvivor(
            logger,
            result.Topic,
            result.Partition,
            survivor.Replica.Node.Value,
            survivor.Epoch.Value,
            survivor.End.Value,
            others
        );
    }

    private async Task<ReplicaSurvey> SurveyAsync(
        MetadataImage image,
        ImmutableArray<(string Topic, int Partition)>? requested
    )
    {
        var names = requested is { } some
            ? some.GroupBy(static row => row.Topic)
                .ToDictionary(
                    static rows => rows.Key,
                    static rows => rows.Select(static row => row.Partition).ToHashSet()
                )
            : null;
        var partitions = (
            from topic in image.TopicsByName.Values
            where names is null || names.ContainsKey(topic.Name)
            from partition in topic.Partitions
            where names is null || names[topic.Name].Contains(partition.Index)
            select (Group: topic.GroupOf(partition.Index), Partition: partition)
        ).ToList();

        var responses = await Task.WhenAll(
            image.Brokers.Values.Select(async broker =>
            {
                // Older releases do not support DescribeReplicas. The controller's decision returns the error for that
                // case.
                if (image.FormatLevel < ClusterFeatures.UncleanElectionLevel && broker.Id != cluster.SelfId)
                    return (Broker: broker, Logs: []);
                List<RaftGroupId> groups =
                [
                    .. partitions.Where(row => row.Partition.HasReplicaOn(broker.Id)).Select(static row => row.Group),
                ];
                return (
                    Broker: broker,
                    Logs: groups.Count == 0 ? [] : await DescribeReplicasAsync(image, broker, groups)
                );
            })
        );
        return new ReplicaSurvey(
            [.. responses.SelectMany(static response => response.Logs ?? [])],
            [
                .. responses
                    .Where(static response => response.Logs is null)
                    .Select(static response => response.Broker.Id.Value),
            ]
        )
        {
            ImageAtStart = image,
        };
    }

    /// <summary>
    /// Returns null if the election must wait for the broker, which is starting or is unfenced and does not respond. A
    /// fenced broker that does not respond counts as lost, and so has no replicas.
    /// </summary>
    private async Task<IReadOnlyList<ReplicaLog>?> DescribeReplicasAsync(
        MetadataImage image,
        BrokerImage broker,
        List<RaftGroupId> groups
    )
    {
        using var limit = new CancellationTokenSource(RequestTimeout, time);
        try
        {
            if (broker.Id == cluster.SelfId)
                return await DescribeLocalReplicasAsync(image, groups);
            var response = await peers.CallAsync(
                broker.Id,
                (byte)PeerCallKind.DescribeReplicas,
                ReplicaLogsCodec.EncodeRequest(groups),
                limit.Token
            );

            // A starting broker of an earlier release describes its unopened replicas as missing or corrupt. It stays
            // fenced until it has opened them.
            return broker is { IsFenced: true, FormatLevelMax: < RejectsWhileStartingLevel }
                ? null
                : ReplicaLogsCodec.DecodeResponse(broker.Id, response);
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException or InvalidDataException)
        {
            var isStarting = PeerCallDispatcher.IsNotServed(e);
            return broker.IsFenced && !isStarting ? [] : null;
        }
    }

    /// <summary>Runs on the thread pool, because describing a replica may block on its pump or on the disk.</summary>
    private Task<List<ReplicaLog>> DescribeLocalReplicasAsync(MetadataImage image, List<RaftGroupId> groups) =>
        Task.Run(() =>
        {
            // The same error as earlier in the startup, before the handler is registered.
            if (!hasOpenedPartitions())
                throw PeerCallDispatcher.NotServed(PeerCallKind.DescribeReplicas);
            var logs = new List<ReplicaLog>();
            foreach (var group in groups)
            {
                if (
                    !image.TryGetTopic(group.TopicId, out var topic)
                    || (uint)group.Partition >= (uint)topic.Partitions.Length
                )
                    continue;
                var survivedIn = topic.Partitions[group.Partition].Survivor?.Epoch ?? Term.Zero;
                logs.AddRange(
                    find(group, new TopicPartition(topic.Name, group.Partition), survivedIn)
                        .Select(found => LogOf(group, found))
                );
            }

            return logs;
        });

    internal static ReplicaLog LogOf(RaftGroupId group, ReplicaDescription found) =>
        new(group, Identity(found.Self))
        {
            IsLeader = found.IsLeader,
            IsCorrupt = found.IsCorrupt,
            IsSuspect = found.IsSuspect,
            IsRefilling = found.IsRefilling,
            HasMissedConfiguration = found.HasMissedConfiguration,
            IsClosed = found.IsClosed,
            Term = found.Term,
            LastTerm = found.LastTerm,
            LastIndex = found.LastIndex,
            End = found.EndOffset,
            Voters = [.. (found.Configuration?.Voters ?? []).Select(Identity)],
            OutgoingVoters = [.. (found.Configuration?.OutgoingVoters ?? []).Select(Identity)],
        };

    private static ReplicaIdentity Identity(Member member) => new(member.Node, member.ReplicaUuid);

    /// <summary>
    /// True once the surviving replica has reported that it leads, or if there is nothing to wait for.
    /// </summary>
    private bool HasLeader(ElectionResult result) =>
        result.Survivor is not { } survivor
        || !cluster.Image.TryGetTopic(result.Topic, out var topic)
        || topic.Partitions[result.Partition].LeaderEpoch > survivor.Epoch;

    private static ElectionResult AsTimedOut(ElectionResult result) =>
        result with
        {
            Error = ErrorCode.RequestTimedOut,
            Message =
                $"Broker {result.Survivor!.Replica.Node} was elected but has not become the leader yet. See that broker's log for the reason.",
        };
}
