using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Hosting;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>
/// Describes this broker's replicas of a partition (<see cref="UncleanRecovery.Describe"/>). May block.
/// </summary>
internal delegate IReadOnlyList<ReplicaDescription> ReplicaFinder(
    RaftGroupId group,
    TopicPartition name,
    Term survivedIn
);

/// <summary>Asks the brokers for the log positions of their replicas, and responds to that call.</summary>
/// <param name="find">Describes the local replicas.</param>
/// <param name="hasOpenedPartitions">
/// False while this broker is starting, when its intact replicas would seem missing or corrupt.
/// </param>
/// <param name="peers">The inter-broker RPC client.</param>
internal sealed class ReplicaSurveyor(
    IClusterMetadata cluster,
    ReplicaFinder find,
    Func<bool> hasOpenedPartitions,
    IPeerCalls peers,
    TimeProvider time
)
{
    /// <summary>
    /// The timeout for asking brokers to describe their replicas. A live broker responds within milliseconds unless it
    /// must open a log first.
    /// </summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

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

    internal async Task<ReplicaSurvey> SurveyAsync(IEnumerable<(string Topic, int Partition)> names)
    {
        var image = cluster.Image;
        var partitions = (
            from name in names.Distinct()
            let topic = image.TopicsByName.GetValueOrDefault(name.Topic)
            where topic?.Partitions.ElementAtOrDefault(name.Partition) is not null
            select (Group: topic.GroupOf(name.Partition), Partition: topic.Partitions[name.Partition])
        ).ToList();

        var responses = await Task.WhenAll(
            image.Brokers.Values.Select(async broker =>
            {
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
            NowMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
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
            return ReplicaLogsCodec.DecodeResponse(broker.Id, response);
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
}
