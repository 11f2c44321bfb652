using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Health;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>Finds partition leaders and queries them for offsets.</summary>
internal static class Leaders
{
    /// <summary>The sentinel timestamps of ListOffsets.</summary>
    internal const long Latest = -1,
        Earliest = -2,
        MaxTimestamp = -3;

    /// <summary>Returns the last known leader, or <c>NodeId.None</c> if it is fenced or unknown.</summary>
    internal static NodeId Of(ApiRequest request, RaftGroupId group)
    {
        var leader = request.Services.Leadership.Of(request.Image, group).Leader;
        return request.Image.TryGetBroker(leader, out var broker) && !broker.IsFenced ? leader : NodeId.None;
    }

    /// <exception cref="ApiException">The partition has no leader.</exception>
    internal static NodeId Require(ApiRequest request, TopicImage topic, int partition) =>
        Of(request, topic.GroupOf(partition)) is { IsNone: false } leader
            ? leader
            : throw NoLeader($"{topic.Name}-{partition}");

    /// <summary>
    /// Finds each partition's first offset at or after a timestamp, or -1 if there is none. Sends one request per
    /// leader.
    /// </summary>
    /// <returns>
    /// The offsets or the <paramref name="select"/>ed values by partition, and the errors for the remaining partitions.
    /// </returns>
    internal static async Task<(
        Dictionary<int, long> Offsets,
        List<(Gap Gap, ApiException Problem)> Failures
    )> ListOffsetsAsync(
        ApiRequest request,
        TopicImage topic,
        IEnumerable<int> partitions,
        long timestamp,
        bool onlyStable = false,
        Func<ListOffsetsResponse.ListOffsetsPartitionResponse, long>? select = null
    )
    {
        Dictionary<int, long> offsets = [];
        List<(Gap, ApiException)> failures = [];
        var calls = partitions
            .GroupBy(partition => Of(request, topic.GroupOf(partition)))
            .Select(led =>
                (Leader: led.Key, Rows: QueryLeaderAsync(request, led.Key, topic, [.. led], timestamp, onlyStable))
            )
            .ToList();
        foreach (var (leader, rows) in calls)
        {
            try
            {
                foreach (var row in await rows)
                {
                    if (row.ErrorCode == ErrorCode.None)
                        offsets[row.PartitionIndex] = select?.Invoke(row) ?? row.Offset;
                    else
                        Fail(
                            leader,
                            ApiException.Of(
                                row.ErrorCode,
                                $"The offsets of {topic.Name}-{row.PartitionIndex} could not be listed"
                            )
                        );
                }
            }
            catch (ApiException e)
            {
                Fail(leader, e);
            }
        }

        return (offsets, failures);

        void Fail(NodeId leader, ApiException problem) =>
            failures.Add((new Gap(leader.IsNone ? null : leader.Value, problem.Message), problem));
    }

    /// <summary>Like <see cref="ListOffsetsAsync"/>, for a caller that needs the offset of every partition.</summary>
    /// <exception cref="ApiException">A partition's offset could not be listed.</exception>
    internal static async Task<Dictionary<int, long>> RequireOffsetsAsync(
        ApiRequest request,
        TopicImage topic,
        IEnumerable<int> partitions,
        long timestamp
    )
    {
        var (offsets, failures) = await ListOffsetsAsync(request, topic, partitions, timestamp);
        return failures.Count == 0 ? offsets : throw failures[0].Problem;
    }

    private static ApiException NoLeader(string partitions) =>
        ApiException.Of(
            ErrorCode.LeaderNotAvailable,
            $"There is no leader for {partitions}",
            "an election is in progress, or a majority of the replicas is unavailable."
        );

    private static async Task<IEnumerable<ListOffsetsResponse.ListOffsetsPartitionResponse>> QueryLeaderAsync(
        ApiRequest request,
        NodeId leader,
        TopicImage topic,
        List<int> led,
        long timestamp,
        bool onlyStable
    )
    {
        if (leader.IsNone)
            throw NoLeader(ReplicaHealthSnapshot.FormatNames(led.ConvertAll(partition => $"{topic.Name}-{partition}")));
        var query = new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = (sbyte)(onlyStable ? 1 : 0),
            Topics =
            [
                new()
                {
                    Name = topic.Name,
                    Partitions =
                    [
                        .. led.Select(partition => new ListOffsetsRequest.ListOffsetsPartition
                        {
                            PartitionIndex = partition,
                            Timestamp = timestamp,
                        }),
                    ],
                },
            ],
        };
        var response = await request.QueryAsync<ListOffsetsResponse>(leader, query, version: 7);
        return response.Topics.SelectMany(static each => each.Partitions);
    }
}
