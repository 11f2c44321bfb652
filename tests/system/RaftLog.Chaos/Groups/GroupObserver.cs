using RaftLog.Chaos.Clusters;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// Continuously polls every broker for all groups' committed offsets. A former coordinator must not return stale
/// offsets, even before it learns that it was replaced.
/// </summary>
internal sealed class GroupObserver : IDisposable
{
    private const short Version = 8;
    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(100);

    private readonly IReadOnlyList<ChaosGroup> _groups;
    private readonly int _partitions;
    private readonly Dictionary<string, long[]> _newest = new(StringComparer.Ordinal);
    private readonly Task _loops;
    private volatile bool _isEnding;

    internal GroupObserver(ChaosCluster cluster, IReadOnlyList<ChaosGroup> groups, int partitions)
    {
        (_groups, _partitions) = (groups, partitions);
        _loops = Task.WhenAll(
            Enumerable
                .Range(0, cluster.Count)
                .Select(broker => Task.Run(() => WatchAsync(broker, cluster.BootstrapOf(broker))))
        );
    }

    /// <summary>
    /// Returns a group's most recently fetched offsets by partition; empty before the first response.
    /// </summary>
    internal IReadOnlyList<long> Newest(ChaosGroup group)
    {
        lock (_newest)
            return _newest.GetValueOrDefault(group.Name) ?? [];
    }

    internal Task EndAsync()
    {
        _isEnding = true;
        return _loops;
    }

    public void Dispose() => _isEnding = true;

    private async Task WatchAsync(int broker, string address)
    {
        // Observers use negative ids, because member ids start at 1.
        var actor = -1 - broker;
        while (!_isEnding)
        {
            await AskAsync(actor, address);
            await Polling.HoldAsync(BetweenRounds, CancellationToken.None);
        }
    }

    private async Task AskAsync(int actor, string address)
    {
        var askedAt = GroupHistory.Now;
        foreach (var group in _groups)
            Record(group, askedAt, GroupEventKind.Asked, actor, new long[_partitions]);
        try
        {
            var response = await KafkaCall.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
                address,
                new OffsetFetchRequest
                {
                    Groups =
                    [
                        .. _groups.Select(static group => new OffsetFetchRequest.Group
                        {
                            GroupId = group.Name,
                            Topics = null,
                        }),
                    ],
                },
                Version
            );
            var toldAt = GroupHistory.Now;
            foreach (var row in response.Groups.Where(static row => row.ErrorCode == ErrorCode.None))
                Take(row, toldAt, actor);
        }
        catch (IOException)
        {
            // The broker is down, or died during the request.
        }
        catch (OperationCanceledException)
        {
            // The request timed out.
        }
    }

    private void Take(OffsetFetchResponse.Group row, long toldAt, int actor)
    {
        var group = _groups.First(g => g.Name == row.GroupId);
        var positions = Enumerable.Repeat(-1L, _partitions).ToArray();
        foreach (var partition in row.Topics.SelectMany(static topic => topic.Partitions))
        {
            if (partition.ErrorCode != ErrorCode.None)
                return;
            positions[partition.PartitionIndex] = partition.CommittedOffset;
        }

        Record(group, toldAt, GroupEventKind.Told, actor, positions);
        lock (_newest)
            _newest[group.Name] = positions;
    }

    private static void Record(ChaosGroup group, long at, GroupEventKind kind, int actor, long[] positions)
    {
        for (var p = 0; p < positions.Length; p++)
            group.History.Record(new GroupEvent(at, kind, actor, p, 0, positions[p]));
    }
}
