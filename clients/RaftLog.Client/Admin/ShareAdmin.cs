using RaftLog.Client.Metadata;

namespace RaftLog.Client.Admin;

/// <summary>Describes share groups, and reads and changes their offsets.</summary>
internal sealed class ShareAdmin(ClientCore client, AdminCalls calls)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;

    /// <summary>Returns null if there is no such share group, or if the cluster has no share groups.</summary>
    internal async Task<GroupDescription?> DescribeAsync(string groupId, CancellationToken ct)
    {
        try
        {
            var request = new ShareGroupDescribeRequest { GroupIds = [groupId] };
            var response = await RequestAsync(
                    "Describing",
                    groupId,
                    request,
                    static (ShareGroupDescribeResponse r) => r.Groups.Select(static g => (g.ErrorCode, g.ErrorMessage)),
                    ct
                )
                .ConfigureAwait(false);
            var group = response.Groups[0];
            return new()
            {
                GroupId = groupId,
                IsShareGroup = true,
                State = group.GroupState,
                UnusedSince =
                    group.UnusedSinceMs < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(group.UnusedSinceMs),
                Assignor = group.AssignorName,
                Members = group.Members.ConvertAll(MemberOf),
            };
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    internal async Task<IReadOnlyDictionary<TopicPartition, ShareOffset>> ListOffsetsAsync(
        string groupId,
        CancellationToken ct
    ) =>
        (await ReadRowsAsync(groupId, TimeSpan.MaxValue, ct).ConfigureAwait(false)).ToDictionary(
            static p => p.Name,
            static p => OffsetOf(p.Row)
        );

    /// <summary>Like <see cref="ListOffsetsAsync"/>, but waits only briefly. An offline partition gets null.</summary>
    internal async Task<Dictionary<TopicPartition, ShareOffset?>> ListAvailableOffsetsAsync(
        string groupId,
        CancellationToken ct
    ) =>
        (await ReadRowsAsync(groupId, client.Calls.ProbeTimeout, ct).ConfigureAwait(false)).ToDictionary(
            static p => p.Name,
            static p => p.Row.ErrorCode == ErrorCode.None ? OffsetOf(p.Row) : null
        );

    internal Task AlterOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct
    )
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = groupId };
        foreach (
            var topic in offsets.GroupBy(
                static o => o.Key.Topic,
                static o => new AlterShareGroupOffsetsRequest.Partition
                {
                    PartitionIndex = o.Key.Partition,
                    StartOffset = o.Value,
                }
            )
        )
            request.Topics.Add(new() { TopicName = topic.Key, Partitions = [.. topic] });
        return RequestAsync(
            "Changing the offsets of",
            groupId,
            request,
            static (AlterShareGroupOffsetsResponse r) =>
                r
                    .Responses.SelectMany(
                        static t => t.Partitions,
                        static (t, p) => ErrorAt(t.TopicName, p.PartitionIndex, p.ErrorCode, p.ErrorMessage)
                    )
                    .Prepend((r.ErrorCode, r.ErrorMessage)),
            ct
        );
    }

    /// <summary>
    /// Makes the coordinator record that a group reads a topic, by joining and leaving without a fetch. Unlike a reset,
    /// this keeps the partitions' delivery state.
    /// </summary>
    internal async Task AddTopicAsync(string groupId, string topic, CancellationToken ct)
    {
        var memberId = Guid.NewGuid().ToKafkaString();
        foreach (var epoch in (int[])[JoinEpoch, LeaveEpoch])
        {
            await RequestAsync(
                    "Subscribing",
                    groupId,
                    new ShareGroupHeartbeatRequest
                    {
                        GroupId = groupId,
                        MemberId = memberId,
                        MemberEpoch = epoch,
                        SubscribedTopicNames = epoch == JoinEpoch ? [topic] : null,
                    },
                    // A repeated leave finds no member.
                    static (ShareGroupHeartbeatResponse r) =>
                        r.ErrorCode == ErrorCode.UnknownMemberId ? [] : [(r.ErrorCode, r.ErrorMessage)],
                    ct
                )
                .ConfigureAwait(false);
        }
    }

    internal Task DeleteOffsetsAsync(string groupId, string topic, CancellationToken ct) =>
        RequestAsync(
            "Deleting offsets of",
            groupId,
            new DeleteShareGroupOffsetsRequest { GroupId = groupId, Topics = [new() { TopicName = topic }] },
            static (DeleteShareGroupOffsetsResponse r) =>
                r.Responses.Select(static t => (t.ErrorCode, t.ErrorMessage)).Prepend((r.ErrorCode, r.ErrorMessage)),
            ct
        );

    private static (ErrorCode, string?) ErrorAt(string topic, int partition, ErrorCode code, string? message) =>
        (code, $"Partition {topic}-{partition}: {message ?? code.DefaultMessage()}");

    private static ShareOffset OffsetOf(DescribeShareGroupOffsetsResponse.Partition row)
    {
        var details = row.Details.StateEpoch > 0 ? row.Details : null;
        return new()
        {
            StartOffset = row.StartOffset,
            Lag = row.Lag < 0 ? null : row.Lag,
            InFlight = details?.InFlight,
            Waiting = details?.Waiting,
            PendingDeadLetters = details?.PendingDeadLetters,
            OldestAge = details is { OldestAgeMs: >= 0 } ? TimeSpan.FromMilliseconds(details.OldestAgeMs) : null,
        };
    }

    private static GroupMember MemberOf(ShareGroupDescribeResponse.Member member)
    {
        var partitions = member.Assignment.TopicPartitions.SelectMany(
            static t => t.Partitions,
            static (t, p) => new TopicPartition(t.TopicName, p)
        );
        return new()
        {
            MemberId = member.MemberId,
            ClientId = member.ClientId,
            Host = member.ClientHost,
            Partitions = [.. partitions],
        };
    }

    /// <summary>Returns the partitions where the group has started, and those that stay offline.</summary>
    private async Task<
        IEnumerable<(TopicPartition Name, DescribeShareGroupOffsetsResponse.Partition Row)>
    > ReadRowsAsync(string groupId, TimeSpan leaderWait, CancellationToken ct)
    {
        var (time, start) = (client.Time, client.Time.GetTimestamp());
        var response = await RequestAsync(
                "Reading the offsets of",
                groupId,
                new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = groupId }], IncludeDetails = true },
                (DescribeShareGroupOffsetsResponse r) =>
                    r.Groups[0]
                        .Topics.SelectMany(
                            t =>
                                t.Partitions.Where(p =>
                                    !p.ErrorCode.IsRetriable() || time.GetElapsedTime(start) < leaderWait
                                ),
                            static (t, p) => ErrorAt(t.TopicName, p.PartitionIndex, p.ErrorCode, p.ErrorMessage)
                        )
                        .Prepend((r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage)),
                ct
            )
            .ConfigureAwait(false);
        return response
            .Groups[0]
            .Topics.SelectMany(
                static t => t.Partitions.Where(static p => p.StartOffset >= 0 || p.ErrorCode != ErrorCode.None),
                static (t, p) => (new TopicPartition(t.TopicName, p.PartitionIndex), p)
            );
    }

    private Task<TResponse> RequestAsync<TRequest, TResponse>(
        string action,
        string groupId,
        TRequest request,
        Func<TResponse, IEnumerable<(ErrorCode, string?)>> errorsOf,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse> =>
        calls.ReadCoordinatorAsync<TRequest, TResponse>(
            calls.NewDeadline($"{action} group {groupId}"),
            new Coordinator(client, groupId),
            request,
            response => AdminCalls.FirstProblem(errorsOf(response)),
            ct
        );
}
