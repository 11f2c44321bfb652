using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Redrive;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Makes the calls of a redrive as the admin API's caller. A failed produce is not retried.</summary>
internal sealed class CallerRedriveCluster(ApiRequest request) : IRedriveCluster
{
    private Task _sending = Task.CompletedTask;

    public TimeProvider Time => request.Services.Time;

    public CancellationToken Token => request.Aborted;

    internal List<string> Warnings { get; } = [];

    public CallError? ErrorOf(Exception exception) =>
        exception is ApiException e ? new(e.Code, e.Message, e.Status >= 500 || e.Code.IsRetriable()) : null;

    public void Report(string message, bool isWarning) => Warnings.Add(message);

    public async Task<Dictionary<int, long>> ListOffsetsAsync(string topic, LogBound bound, int[]? partitions = null)
    {
        var image = request.ExistingTopic(topic);
        var (offsets, failures) = await Leaders.ListOffsetsAsync(
            request,
            image,
            partitions ?? Enumerable.Range(0, image.Partitions.Length),
            bound == LogBound.Start ? Leaders.Earliest : Leaders.Latest,
            onlyStable: bound == LogBound.LastStable
        );
        return failures is [var (_, problem), ..] ? throw problem : offsets;
    }

    public async IAsyncEnumerable<RawRecord> ReadAsync(
        string topic,
        Dictionary<int, long> starts,
        Dictionary<int, long> ends,
        bool isReadCommitted
    )
    {
        foreach (var (partition, start) in starts)
        {
            var (image, range) = (request.ExistingTopic(topic), new LogRange(start, ends[partition]));
            await foreach (var record in RecordCursor.ReadAllAsync(request, image, partition, range, isReadCommitted))
                yield return RecordOf(topic, record);
        }
    }

    public Task<long> SendAsync(TopicPartition partition, RawRecord record, CompressionCodec codec)
    {
        var sending = SendAfterAsync(_sending);
        _sending = sending;
        return sending;

        async Task<long> SendAfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var batch = new RecordBatchBuilder(new() { Codec = codec }).Append(
                request.Services.NowMs,
                record.Key,
                record.Value,
                [.. record.Headers]
            );
            var topic = request.Topic(partition.Topic, ApiKey.Produce, AclOperation.Write);
            return (await RecordWriter.SendAsync(request, topic, partition.Partition, batch.ToArray())).BaseOffset;
        }
    }

    public Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListCommitsAsync(string group) =>
        request.Lags.ListCommitsAsync(group, Token);

    public async Task CommitAsync(
        string group,
        (string Id, int Epoch) member,
        Dictionary<TopicPartition, (long Offset, string Metadata)> offsets
    )
    {
        var commit = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = member.Id,
            GenerationIdOrMemberEpoch = member.Epoch,
            Topics =
            [
                .. from offset in offsets
                group offset by offset.Key.Topic into rows
                select new OffsetCommitRequest.Topic { Name = rows.Key, Partitions = [.. rows.Select(RowOf)] },
            ],
        };
        var response = await request.Services.Calls.ChangeAsync<OffsetCommitResponse>(
            request.Caller,
            DescribedGroup.CoordinatorOf(request, group),
            commit,
            version: 9,
            ($"group {group}", "the progress of a redrive"),
            FirstError
        );
        if (FirstError(response) is var error and not ErrorCode.None)
            throw ApiException.Of(error, $"The progress of the redrive cannot be stored in group '{group}'");

        static OffsetCommitRequest.Partition RowOf(
            KeyValuePair<TopicPartition, (long Offset, string Metadata)> offset
        ) =>
            new()
            {
                PartitionIndex = offset.Key.Partition,
                CommittedOffset = offset.Value.Offset,
                CommittedMetadata = offset.Value.Metadata,
            };

        static ErrorCode FirstError(OffsetCommitResponse response) =>
            response
                .Topics.SelectMany(static topic => topic.Partitions, static (_, row) => row.ErrorCode)
                .FirstOrDefault(static code => code != ErrorCode.None);
    }

    public async Task<int> HeartbeatAsync(ConsumerGroupHeartbeatRequest heartbeat, CancellationToken cancellationToken)
    {
        var response = await request.Services.Calls.QueryAsync<ConsumerGroupHeartbeatResponse>(
            request.Caller,
            DescribedGroup.CoordinatorOf(request, heartbeat.GroupId),
            heartbeat,
            version: 1,
            cancellationToken
        );
        return response.ErrorCode == ErrorCode.None
            ? response.MemberEpoch
            : throw ApiException.Of(
                response.ErrorCode,
                $"Group '{heartbeat.GroupId}' cannot be locked",
                RedriveLock.AdviceFor(response.ErrorCode) ?? response.ErrorMessage
            );
    }

    public Task<bool?> IsCompactedAsync(string topic) =>
        Task.FromResult<bool?>(
            request
                .Services.Cluster.Configs.TopicSettings(request.Image, request.ExistingTopic(topic))
                .CleanupPolicy.HasFlag(CleanupPolicy.Compact)
        );

    /// <summary>The redrive's own group is a share group, so it needs no query of its own.</summary>
    public async Task<List<(TopicPartition Partition, long Offset)>?> ListPositionsAsync(string group)
    {
        if (!request.Caller.IsAuthorized(AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName))
            return null;
        List<(TopicPartition, long)> positions = [];
        foreach (var coordinator in DescribedGroup.AllCoordinators(request))
        {
            var listed = await request.QueryAsync<ListGroupsResponse>(
                coordinator,
                new ListGroupsRequest { TypesFilter = [ShareGroupQueries.Type] },
                version: 5
            );
            if (listed.ErrorCode != ErrorCode.None)
                throw ApiException.Of(listed.ErrorCode, "The share groups cannot be listed");
            var queues = await ShareGroupQueries.ReadOffsetsAsync(
                request,
                coordinator,
                listed.Groups.Select(static each => each.GroupId)
            );
            if (queues.Exists(static queue => queue.ErrorCode != ErrorCode.None))
                return null;
            positions.AddRange(
                queues.SelectMany(ShareLags.Of).Select(static lag => (lag.Name, lag.Position?.Offset ?? 0))
            );
        }

        return positions;
    }

    private static RawRecord RecordOf(string topic, StoredRecord record) =>
        new(
            topic,
            record.Partition,
            record.Offset.Value,
            DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(
                    record.Timestamp.Value,
                    DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
                    DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                )
            ),
            record.Key?.Base64,
            record.Value?.Base64,
            [
                .. record.Headers.Select(static header => new RecordHeader(
                    Encoding.UTF8.GetString(header.Key.Base64),
                    header.Value?.Base64
                )),
            ]
        );
}
