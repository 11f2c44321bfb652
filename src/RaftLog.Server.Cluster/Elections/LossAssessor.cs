using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>Describes the end of this broker's log of a partition; null if it has none. May block.</summary>
internal delegate LogTail? TailFinder(RaftGroupId group, TopicPartition name, Term survivedIn);

/// <summary>
/// Finds out what planned unclean elections would lose. Asks the backup, the survivors and the transaction
/// coordinators, in that order, because the last step aborts transactions.
/// </summary>
internal sealed class LossAssessor(
    IClusterMetadata cluster,
    TailFinder find,
    TransactionReconciler coordinators,
    RemoteStorage? storage,
    IPeerCalls peers,
    TimeProvider time
)
{
    /// <summary>The time for which a deposed leader may append before it steps down.</summary>
    private const long DeposedMsMax = 5000;

    private ElectionCall<PartitionId[], SurvivingLog> Call =>
        field ??= new(PeerCallKind.DescribeSurvivors, cluster.SelfId, peers, time, ids =>
            Task.Run(() => ids.Select(DescribeLocal).OfType<SurvivingLog>().ToArray())
        );

    internal void Register(PeerCallDispatcher dispatcher) => Call.Register(dispatcher);

    /// <summary>Omits a partition whose survivor does not respond.</summary>
    internal async Task<ImmutableDictionary<RaftGroupId, ElectionLoss>> AssessAsync(
        IReadOnlyList<ReplicaLog> survivors,
        bool isForced
    )
    {
        var image = cluster.Image;
        var backup = storage is null || isForced ? null : new BackupComparison(storage, image, time);
        var losses = (
            await Concurrently.SelectAsync(survivors, async log => new ElectionLoss(log)
            {
                Objection = backup is null ? null : await backup.FindObjectionAsync(log),
            })
        ).ToDictionary(static each => each.Log.Group);

        var tails = await DescribeAsync(survivors.Where(log => losses[log.Group].Objection is null));
        var transactional = tails.FindAll(static each =>
            each.Topic is not (TopicNames.TransactionState or TopicNames.Schemas)
        );
        var outcomes = transactional.Count == 0 ? new([], []) : await coordinators.AskAsync(new(transactional, []));
        var markers = outcomes
            .Responses.SelectMany(static each => each.Markers)
            .ToLookup(static each => (each.Topic, each.Partition));
        foreach (var tail in tails)
        {
            if (
                !image.TryGetGroup(new(tail.Topic, tail.Partition), out var group)
                || !losses.TryGetValue(group, out var loss)
            )
                continue;
            loss = loss with
            {
                Tail = tail,
                Markers = [.. markers[(tail.Topic, tail.Partition)]],
                UnavailableCoordinators = outcomes.Unavailable,
                MayLackCommits = outcomes.MayLackCommits(tail),
            };
            losses[group] = isForced ? loss : loss with { Objection = loss.FindMissingOutcome() };
        }

        return losses.Where(static each => each.Value is not { Tail: null, Objection: null }).ToImmutableDictionary();
    }

    private async Task<List<SurvivingLog>> DescribeAsync(IEnumerable<ReplicaLog> survivors)
    {
        var byBroker = survivors.GroupBy(static log => log.Replica.Node, static log => PartitionId.Of(log.Group));
        var responses = await Task.WhenAll(byBroker.Select(ids => Call.SendAsync(ids.Key, [.. ids])));
        return [.. responses.SelectMany(static each => each)];
    }

    private SurvivingLog? DescribeLocal(PartitionId id)
    {
        if (
            !cluster.Image.TryGetTopic(id.Topic, out var topic)
            || topic.Partitions.ElementAtOrDefault(id.Partition) is not { } partition
            || find(id.Group, new(topic.Name, id.Partition), partition.Survivor?.Epoch ?? Term.Zero) is not { } tail
        )
            return null;
        var open = tail.OpenTransactions.Select(static each => new UnmarkedTransaction(
            each.ProducerId,
            each.ProducerEpoch,
            each.TransactionFirstOffset.GetValueOrDefault().Value,
            each.LastTimestampMs,
            each.LastMarkerTimestampMs
        ));
        var completeMs = tail.LastAppendTimeMs - (tail.CommittedEnd < tail.End ? DeposedMsMax : 0);
        return new(topic.Name, id.Partition, tail.CommittedEnd.Value, completeMs, [.. open]);
    }
}
