using RaftLog.ClusterSimulator.Claims;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// A member of a share group (KIP-932). It accepts most records, and releases some of the first deliveries.
/// </summary>
internal sealed class QueueWorker(KafkaClient client, string group, string topic, Ledger ledger)
{
    private const sbyte Accept = 1;
    private const sbyte Release = 2;
    private const sbyte Reject = 3;
    private const int NewSession = 0;

    private readonly Dictionary<int, int> _sessionEpochs = [];
    private List<int> _assigned = [];
    private Guid _topicId;

    /// <summary>Finishes a partition's records by writing their outputs. Null finishes them without output.</summary>
    internal Func<List<Record>, Task>? WriteOutputs { get; init; }

    /// <summary>The share of the finished records that the worker rejects, so that they become dead letters.</summary>
    internal double RejectChance { get; init; }

    internal async Task RunAsync()
    {
        client.World.Start(HeartbeatAsync);
        while (true)
        {
            List<(int Leader, int Partition)> sources = [];
            foreach (var partition in _assigned)
            {
                if (await client.FindLeaderAsync(new(topic, partition)) is { } leader)
                    sources.Add((leader, partition));
            }

            await Task.WhenAll(
                sources.GroupBy(static s => s.Leader, static s => s.Partition).Select(s => WorkAsync(s.Key, [.. s]))
            );
            await client.BackOffAsync();
        }
    }

    private async Task HeartbeatAsync()
    {
        for (var epoch = 0; ; await client.Time.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            var request = new ShareGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = client.Name,
                MemberEpoch = epoch,
                SubscribedTopicNames = [topic],
            };
            var response = await client.CallAsync<ShareGroupHeartbeatResponse>(Coordinator.OfGroup(group), request, 1);
            epoch = response.ErrorCode == ErrorCode.None ? response.MemberEpoch : 0;
            if (response.Assignment is { TopicPartitions: var topics })
                (_topicId, _assigned) = topics is [var only] ? (only.TopicId, only.Partitions) : (_topicId, []);
        }
    }

    private async Task WorkAsync(int broker, List<int> partitions)
    {
        var request = new ShareFetchRequest
        {
            GroupId = group,
            MemberId = client.Name,
            ShareSessionEpoch = NextEpoch(broker),
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = 16 << 10,
            MaxRecords = 50,
            BatchSize = 50,
            Topics =
            [
                new()
                {
                    TopicId = _topicId,
                    Partitions = partitions.ConvertAll(static p => new ShareFetchRequest.FetchPartition
                    {
                        PartitionIndex = p,
                    }),
                },
            ],
        };
        var sentAt = client.World.Now;
        var response = await client.SendAsync<ShareFetchResponse>(broker, request, 1, group);
        var isIntact = response.Error() == ErrorCode.None;
        foreach (var fetched in response?.Responses ?? [])
        {
            foreach (var data in fetched.Partitions.Where(static data => data.AcquiredRecords.Count > 0))
                isIntact &= await ProcessAsync(broker, fetched.TopicId, data, sentAt);
        }

        if (isIntact)
            return;
        _sessionEpochs[broker] = NewSession;
        partitions.ForEach(partition => client.ForgetLeader(new(topic, partition)));
    }

    private async Task<bool> ProcessAsync(
        int broker,
        Guid topicId,
        ShareFetchResponse.PartitionData data,
        TimeSpan fetchedAt
    )
    {
        List<Record> records = [];
        Batches.Read(new(topic, data.PartitionIndex), data.Records.Bytes.Span, [], records);
        records.RemoveAll(r =>
            !data.AcquiredRecords.Exists(range => range.FirstOffset <= r.Offset && r.Offset <= range.LastOffset)
        );
        ledger.Records.Read(records, fetchedAt);
        ledger.Queue.Acquired(records, fetchedAt);
        var isFinished =
            data.AcquiredRecords.Exists(static range => range.DeliveryCount > 1) || client.World.Random.Chance(0.9);
        var outcome =
            !isFinished ? Release
            : client.World.Random.Chance(RejectChance) ? Reject
            : Accept;
        if (outcome == Accept && records.Count > 0 && WriteOutputs is not null)
            await WriteOutputs(records);
        if (isFinished)
            ledger.Groups.Delivered(group, records);
        var batches = data.AcquiredRecords.ConvertAll(range => new ShareAcknowledgeRequest.AcknowledgementBatch
        {
            FirstOffset = range.FirstOffset,
            LastOffset = range.LastOffset,
            AcknowledgeTypes = [outcome],
        });
        var request = new ShareAcknowledgeRequest
        {
            GroupId = group,
            MemberId = client.Name,
            ShareSessionEpoch = NextEpoch(broker),
            Topics =
            [
                new()
                {
                    TopicId = topicId,
                    Partitions = [new() { PartitionIndex = data.PartitionIndex, AcknowledgementBatches = batches }],
                },
            ],
        };
        if ((await client.SendAsync<ShareAcknowledgeResponse>(broker, request, 1, group)).Error() != ErrorCode.None)
            return false;
        if (outcome == Accept)
            ledger.Queue.Accepted(records);
        return true;
    }

    private int NextEpoch(int broker) => (_sessionEpochs[broker] = _sessionEpochs.GetValueOrDefault(broker) + 1) - 1;
}
