using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Shares;

/// <summary>
/// A share group member on partition 0 of one topic. Responses are reduced to their errors and acquired ranges.
/// </summary>
internal sealed class RawShareMember(RawClient client, string group, string id, Guid topic) : IDisposable
{
    internal RawClient Client => client;

    internal Guid Topic => topic;

    internal int Epoch { get; set; }

    /// <summary>
    /// Creates a topic with the group's name and one batch of records, and joins the group at the topic's start.
    /// </summary>
    internal static async Task<RawShareMember> StartAsync(
        RawClient client,
        string group,
        int records,
        params (string, string)[] configs
    )
    {
        var created = (CreateTopicsResponse)
            await client.RoundTripAsync(
                ApiKey.CreateTopics,
                new CreateTopicsRequest
                {
                    Topics =
                    [
                        new()
                        {
                            Name = group,
                            NumPartitions = 1,
                            ReplicationFactor = 1,
                        },
                    ],
                },
                7
            );
        var member = new RawShareMember(client, group, "a", created.Topics[0].TopicId);
        Assert.Empty(await member.ConfigureAsync([("share.auto.offset.reset", "earliest"), .. configs]));
        await Waiting.UntilAsync(async () =>
            await member.SendAsync(Batches.Produce(group, 0, Batches.Of([.. Enumerable.Repeat("x", records)])), 9) == ""
        );
        await Waiting.UntilAsync(async () =>
            await member.SendAsync(new FindCoordinatorRequest { CoordinatorKeys = [group] }, 4) == ""
        );
        await Waiting.UntilAsync(async () =>
            await client.RoundTripAsync(ApiKey.ShareGroupHeartbeat, member.Heartbeat(0), 1)
                is ShareGroupHeartbeatResponse { Assignment.TopicPartitions.Count: > 0 }
        );
        return member;
    }

    internal static string Summarize(IWireMessage response)
    {
        var details = response switch
        {
            ShareFetchResponse fetch => fetch
                .Responses.SelectMany(static t => t.Partitions)
                .SelectMany(static p => p.AcquiredRecords)
                .Select(static r => $"{r.FirstOffset}-{r.LastOffset}#{r.DeliveryCount}"),
            DescribeShareGroupOffsetsResponse offsets => offsets
                .Groups[0]
                .Topics.SelectMany(static t => t.Partitions)
                .Select(static p => $"start {p.StartOffset} lag {p.Lag}"),
            _ => [],
        };
        return string.Join(' ', details.Prepend(ResponseInspector.ErrorsIn(response))).Trim();
    }

    public void Dispose() => client.Dispose();

    internal async Task<string> SendAsync<T>(T request, short version)
        where T : class, IKafkaMessage<T> => Summarize(await client.RoundTripAsync(T.Api, request, version));

    internal Task<string> ConfigureAsync(params (string Name, string Value)[] configs) =>
        SendAsync(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 32,
                        ResourceName = group,
                        Configs =
                        [
                            .. configs.Select(static c => new IncrementalAlterConfigsRequest.AlterableConfig
                            {
                                Name = c.Name,
                                Value = c.Value,
                            }),
                        ],
                    },
                ],
            },
            1
        );

    internal ShareGroupHeartbeatRequest Heartbeat(int epoch) =>
        new()
        {
            GroupId = group,
            MemberId = id,
            MemberEpoch = epoch,
            SubscribedTopicNames = [group],
        };

    internal Task<string> HeartbeatAsync(int epoch, Action<ShareGroupHeartbeatRequest>? alter = null) =>
        SendAsync(Altered(Heartbeat(epoch), alter), 1);

    internal ShareFetchRequest Fetch(int records, int waitMs = 30_000) =>
        new()
        {
            GroupId = group,
            MemberId = id,
            ShareSessionEpoch = Epoch++,
            MaxWaitMs = waitMs,
            MinBytes = 1,
            MaxRecords = records,
            BatchSize = records,
            ShareAcquireMode = 1,
            Topics = [new() { TopicId = topic, Partitions = [new()] }],
        };

    internal Task<string> FetchAsync(int records, Action<ShareFetchRequest>? alter = null) =>
        SendAsync(Altered(Fetch(records), alter), 2);

    /// <summary>Opens a new session with a request that does not wait for long.</summary>
    internal Task<string> ReopenAsync(Action<ShareFetchRequest>? alter = null)
    {
        Epoch = 0;
        return SendAsync(Altered(Fetch(10, waitMs: 50), alter), 2);
    }

    internal ShareAcknowledgeRequest Acknowledge(long first, long last, params sbyte[] types) =>
        new()
        {
            GroupId = group,
            MemberId = id,
            ShareSessionEpoch = Epoch++,
            IsRenewAck = types.Contains((sbyte)4),
            Topics =
            [
                new()
                {
                    TopicId = topic,
                    Partitions =
                    [
                        new()
                        {
                            AcknowledgementBatches =
                            [
                                new()
                                {
                                    FirstOffset = first,
                                    LastOffset = last,
                                    AcknowledgeTypes = [.. types],
                                },
                            ],
                        },
                    ],
                },
            ],
        };

    internal Task<string> AcknowledgeAsync(long first, long last, params sbyte[] types) =>
        SendAsync(Acknowledge(first, last, types), 2);

    internal Task<string> CloseAsync()
    {
        Epoch = 0;
        return SendAsync(
            new ShareAcknowledgeRequest
            {
                GroupId = group,
                MemberId = id,
                ShareSessionEpoch = -1,
            },
            2
        );
    }

    internal Task<string> OffsetsAsync(string? name = null) =>
        SendAsync(
            new DescribeShareGroupOffsetsRequest
            {
                Groups =
                [
                    new()
                    {
                        GroupId = group,
                        Topics = name is null ? null : [new() { TopicName = name, Partitions = [0] }],
                    },
                ],
            },
            1
        );

    internal Task<string> ResetAsync(long offset, int partition = 0) =>
        SendAsync(
            new AlterShareGroupOffsetsRequest
            {
                GroupId = group,
                Topics =
                [
                    new()
                    {
                        TopicName = group,
                        Partitions = [new() { PartitionIndex = partition, StartOffset = offset }],
                    },
                ],
            },
            0
        );

    internal Task<string> DeleteOffsetsAsync() =>
        SendAsync(new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = group }] }, 0);

    internal Task<string> DeleteGroupAsync() => SendAsync(new DeleteGroupsRequest { GroupsNames = [group] }, 2);

    private static T Altered<T>(T request, Action<T>? alter)
    {
        alter?.Invoke(request);
        return request;
    }
}
