using System.Globalization;
using RaftLog.Chaos.Clusters;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// Many offset-only groups, one for each partition of a topic, and a client that commits and fetches their offsets as
/// fast as the coordinators allow. Rejected requests are retried immediately.
/// </summary>
internal sealed class ManyGroups(ChaosCluster cluster, string topic, int partitions, int groups)
{
    private const short FindVersion = 4;
    private const short CommitVersion = 8;
    private const short FetchVersion = 8;

    private readonly string[] _names =
    [
        .. Enumerable.Range(0, groups).Select(i => string.Create(CultureInfo.InvariantCulture, $"many-{i}")),
    ];
    private long _position;

    /// <summary>Retries until every group has a coordinator: a restarted broker may not know the leaders yet.</summary>
    internal async Task<Dictionary<string, int>> CoordinatorsAsync(TimeSpan atMost)
    {
        Dictionary<string, int> found = [];
        return await Polling.UntilAsync(
            async () => (found = await FindAsync(_names)).Count > 0 && !found.ContainsValue(-1),
            atMost
        )
            ? found
            : throw new TimeoutException($"Some groups have no coordinator after {atMost}.");
    }

    /// <summary>Returns each group's coordinator node id according to one broker; -1 if there is none.</summary>
    private async Task<Dictionary<string, int>> RequestCoordinatorsAsync(IReadOnlyCollection<string> groupIds)
    {
        var response = await KafkaCall.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
            cluster.BootstrapOf(cluster.Running[0]),
            new FindCoordinatorRequest { CoordinatorKeys = [.. groupIds] },
            FindVersion
        );
        return response.Coordinators.ToDictionary(
            static row => row.Key,
            static row => row.ErrorCode == ErrorCode.None ? row.NodeId : -1
        );
    }

    /// <summary>Verifies each group's previous commit and commits again, retrying until all groups succeed.</summary>
    /// <param name="served">Called once per group, when both its fetch and its commit have succeeded.</param>
    /// <param name="atMost">The timeout.</param>
    /// <returns>The number of groups with wrong offsets, and the number that never succeeded.</returns>
    internal async Task<(int Wrong, int Unserved)> ServeAllAsync(Action served, TimeSpan atMost)
    {
        var expected = _position;
        _position++;
        var wrong = 0;
        var waiting = new HashSet<string>(_names, StringComparer.Ordinal);
        await Polling.UntilAsync(
            async () =>
            {
                foreach (
                    var (node, row) in (await FindAsync(waiting))
                        .GroupBy(static row => row.Value)
                        .Select(static g => (g.Key, g.Select(static row => row.Key).ToList()))
                )
                {
                    if (node > 0)
                        wrong += await ServeAsync(node - 1, row, expected, waiting, served);
                }

                return waiting.Count == 0;
            },
            atMost
        );
        return (wrong, waiting.Count);
    }

    private async Task<Dictionary<string, int>> FindAsync(IReadOnlyCollection<string> waiting)
    {
        try
        {
            return await RequestCoordinatorsAsync(waiting);
        }
        catch (IOException)
        {
            return [];
        }
    }

    private async Task<int> ServeAsync(
        int broker,
        List<string> of,
        long expected,
        HashSet<string> waiting,
        Action served
    )
    {
        try
        {
            var (known, wrong) = await FetchAsync(broker, of, expected);
            var commits = await KafkaCall.AskAllAsync<OffsetCommitRequest, OffsetCommitResponse>(
                cluster.BootstrapOf(broker),
                [.. known.Select(Commit)],
                CommitVersion
            );
            for (var i = 0; i < known.Count; i++)
            {
                if (
                    !commits[i]
                        .Topics.SelectMany(static t => t.Partitions)
                        .All(static p => p.ErrorCode == ErrorCode.None)
                )
                    continue;
                waiting.Remove(known[i]);
                served();
            }

            return wrong;
        }
        catch (IOException)
        {
            return 0; // the broker is down: another one becomes the coordinator soon
        }
    }

    private async Task<(List<string> Known, int Wrong)> FetchAsync(int broker, List<string> of, long expected)
    {
        var response = await KafkaCall.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            cluster.BootstrapOf(broker),
            new OffsetFetchRequest
            {
                Groups = [.. of.Select(static g => new OffsetFetchRequest.Group { GroupId = g, Topics = null })],
            },
            FetchVersion
        );
        var known = response.Groups.Where(static row => row.ErrorCode == ErrorCode.None).ToList();
        var wrong = known.Count(row =>
        {
            var told = row.Topics.SelectMany(static t => t.Partitions).ToList();

            // A commit whose response was lost may still have been applied.
            return expected > 0
                && (
                    told.Count != partitions
                    || told.Any(p => p.CommittedOffset != expected && p.CommittedOffset != expected + 1)
                );
        });
        return ([.. known.Select(static row => row.GroupId)], wrong);
    }

    private OffsetCommitRequest Commit(string group) =>
        new()
        {
            GroupId = group,
            GenerationIdOrMemberEpoch = -1,
            Topics =
            [
                new OffsetCommitRequest.Topic
                {
                    Name = topic,
                    Partitions =
                    [
                        .. Enumerable
                            .Range(0, partitions)
                            .Select(p => new OffsetCommitRequest.Partition
                            {
                                PartitionIndex = p,
                                CommittedOffset = _position,
                            }),
                    ],
                },
            ],
        };
}
