using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>
/// Raises fetched offsets to their partitions' log starts, once the coordinator has had an unclean election (ADR 0044).
/// The surviving commit can be older than the retention, and <c>auto.offset.reset</c> would then skip records.
/// </summary>
internal sealed class OutdatedOffsets(HandlerServices services)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private readonly LeaderOffsetFetcher _logStarts = new(
        services.Cluster,
        services.Partitions,
        services.Peers,
        PeerCallKind.ReadPartitionStarts
    );

    /// <summary>False for a request of all topics, which lists the stored offsets for an admin tool.</summary>
    internal bool MayExist(OffsetFetchRequest.Group request) =>
        request.Topics is not null
        && services.Groups.TryLocate(request.GroupId, out var coordinator)
        && services.Cluster.Image.TryGetPartition(coordinator, out var partition)
        && partition.Survivor is not null;

    /// <summary>Leaves the offset of a partition whose leader does not respond. Never throws.</summary>
    internal async Task RaiseAsync(IEnumerable<OffsetFetchResponse.Group> groups)
    {
        var offsets = (
            from each in groups
            from topic in each.Topics
            from row in topic.Partitions
            where row.CommittedOffset >= 0
            select (Name: new TopicPartition(topic.Name, row.PartitionIndex), Row: row)
        ).ToList();
        using var timeout = new CancellationTokenSource(LookupTimeout, services.Time);
        var starts = await _logStarts.FindAsync([.. offsets.Select(static each => each.Name)], timeout.Token);
        foreach (
            var (name, row) in offsets.Where(each => each.Row.CommittedOffset < starts.GetValueOrDefault(each.Name))
        )
        {
            (row.CommittedOffset, row.CommittedLeaderEpoch) = (starts[name], -1);
            row.Metadata = FinishedLetters.RewindMetadata(row.Metadata ?? "");
        }
    }
}
