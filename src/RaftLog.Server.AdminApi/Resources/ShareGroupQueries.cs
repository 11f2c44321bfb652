using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Reads and resets share groups through their coordinators, with the caller's ACLs.</summary>
internal static class ShareGroupQueries
{
    internal const string Type = "share";

    /// <summary>Returns null if the request does not name a share group.</summary>
    internal static async Task<DescribedGroup?> DescribeAsync(ApiRequest request, NodeId coordinator)
    {
        var response = await request.QueryAsync<ShareGroupDescribeResponse>(
            coordinator,
            new ShareGroupDescribeRequest { GroupIds = [request.Name] },
            version: 1
        );
        if (response.Groups is not [var found] || !DescribedGroup.Exists(request, found.ErrorCode))
            return null;
        if (
            await ReadOffsetsAsync(request, coordinator, [request.Name]) is not [var offsets]
            || !DescribedGroup.Exists(request, offsets.ErrorCode)
        )
            return null;

        var group = new DescribedGroup(
            coordinator,
            Type,
            found.GroupState,
            found.AssignorName,
            found.Members.ConvertAll(MemberOf)
        );
        foreach (
            var (topic, row) in offsets.Topics.SelectMany(static t => t.Partitions, static (t, p) => (t.TopicName, p))
        )
        {
            var name = new TopicPartition(topic, row.PartitionIndex);
            group.Queues[name] = row.StartOffset < 0 ? (null, null) : (row.Lag, QueueOf(row.Lag, row.Details));
            if (row.StartOffset >= 0)
                group.Offsets[name] = row.StartOffset;
        }

        return group;
    }

    /// <summary>Adds the figures of the page's share groups, which their coordinators do not store.</summary>
    internal static async Task<Page<GroupSummary>> CompleteAsync(ApiRequest request, Page<GroupSummary> page)
    {
        var byCoordinator = page
            .Items.Where(static group => group is { Type: Type, Members: not null })
            .GroupBy(static group => group.Coordinator, static group => group.Id);
        var responses = await Task.WhenAll(
            byCoordinator.Select(async ids =>
            {
                try
                {
                    return await ReadOffsetsAsync(request, new NodeId(ids.Key), ids);
                }
                catch (ApiException)
                {
                    return []; // The lag stays unknown.
                }
            })
        );
        var lagsOf = responses
            .SelectMany(static groups => groups)
            .ToDictionary(static group => group.GroupId, ShareLags.Of);
        var letters = request.Lags.CountDeadLettersAsync(lagsOf.Keys);
        var (complete, lettersOf) = (
            await request.Lags.ReadAsync([.. lagsOf.Values.SelectMany(static lags => lags)]),
            await letters
        );
        return page with
        {
            Items =
            [
                .. page.Items.Select(group =>
                    lagsOf.TryGetValue(group.Id, out var lags)
                        ? group.With([.. lags.Select(complete)]) with
                        {
                            DeadLetters = lettersOf.GetValueOrDefault(group.Id),
                        }
                        : group
                ),
            ],
        };
    }

    internal static async Task<ErrorCode> ResetAsync(
        ApiRequest request,
        NodeId coordinator,
        string topic,
        List<MovedOffset> offsets,
        (string, string) audit
    )
    {
        var rows = offsets.ConvertAll(static offset => new AlterShareGroupOffsetsRequest.Partition
        {
            PartitionIndex = offset.Partition,
            StartOffset = offset.After.Value,
        });
        var reset = new AlterShareGroupOffsetsRequest
        {
            GroupId = request.Name,
            Topics = [new() { TopicName = topic, Partitions = rows }],
        };
        return ErrorOf(
            await request.Services.Calls.ChangeAsync<AlterShareGroupOffsetsResponse>(
                request.Caller,
                coordinator,
                reset,
                version: 0,
                audit,
                ErrorOf
            )
        );

        static ErrorCode ErrorOf(AlterShareGroupOffsetsResponse response) =>
            response
                .Responses.SelectMany(static t => t.Partitions)
                .FirstOrDefault(static p => p.ErrorCode != ErrorCode.None)
                ?.ErrorCode
            ?? response.ErrorCode;
    }

    internal static async Task<List<DescribeShareGroupOffsetsResponse.Group>> ReadOffsetsAsync(
        ApiRequest request,
        NodeId coordinator,
        IEnumerable<string> ids
    )
    {
        var response = await request.QueryAsync<DescribeShareGroupOffsetsResponse>(
            coordinator,
            ShareLags.RequestFor(ids),
            ShareLags.RequestVersion
        );
        return response.Groups;
    }

    private static GroupMember MemberOf(ShareGroupDescribeResponse.Member member) =>
        new(
            member.MemberId,
            null,
            member.ClientId,
            member.ClientHost,
            member.Assignment.TopicPartitions.ConvertAll(static t => new AssignedTopic(t.TopicName, t.Partitions))
        );

    private static QueuePartition QueueOf(long lag, DescribeShareGroupOffsetsResponse.DeliveryDetails d) =>
        new(
            lag - d.InFlight - d.Waiting - d.PendingDeadLetters,
            d.InFlight,
            d.Waiting,
            d.PendingDeadLetters,
            d.Unstable,
            d.Accepted,
            d.Redelivered,
            d.ExpiredLocks,
            d.DeadLettered,
            d.Discarded,
            d.IsInFlightFull,
            d.IsWaitingFull,
            d.DeadLetterFailure,
            d.OldestAgeMs < 0 ? null : d.OldestAgeMs,
            d.Isolated,
            d.Trimmed
        );
}
