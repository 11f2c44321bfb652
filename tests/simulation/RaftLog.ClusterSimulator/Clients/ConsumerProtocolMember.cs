namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A member of the consumer protocol (KIP-848).</summary>
internal sealed class ConsumerProtocolMember : GroupMember
{
    private const int JoinEpoch = 0;

    private List<ConsumerGroupHeartbeatResponse.TopicPartitions> _owned = [];
    private List<ConsumerGroupHeartbeatResponse.TopicPartitions>? _next;
    private TimeSpan _interval = TimeSpan.FromSeconds(1);

    internal ConsumerProtocolMember(KafkaClient client, string group, string topic)
        : base(client, group, topic) => (Id, Generation) = (client.Name, JoinEpoch);

    internal override async Task<IReadOnlyList<int>> JoinAsync()
    {
        while (_next is null)
        {
            _owned = [];
            await HeartbeatAsync();
            if (_next is null)
                await Client.BackOffAsync();
        }

        (_owned, _next) = (_next, null);
        return PartitionsOf(_owned);
    }

    internal override async Task KeepAssignmentAsync()
    {
        while (true)
        {
            await HeartbeatAsync();
            if (
                _next is not null
                && PartitionsOf(_next).SequenceEqual(PartitionsOf(_owned))
                && _next.FirstOrDefault()?.TopicId == _owned.FirstOrDefault()?.TopicId
            )
                _next = null;
            if (_next is not null || Generation == JoinEpoch)
                return;
            await Client.Time.DelayAsync(_interval);
        }
    }

    private static List<int> PartitionsOf(List<ConsumerGroupHeartbeatResponse.TopicPartitions> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions).Order()];

    /// <summary>Always sends every field, as a client does after an error.</summary>
    private async Task HeartbeatAsync()
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = Id,
            MemberEpoch = Generation,
            RebalanceTimeoutMs = 12_000,
            SubscribedTopicNames = [Topic],
            TopicPartitions = _owned.ConvertAll(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsRow
            {
                TopicId = topic.TopicId,
                Partitions = topic.Partitions,
            }),
        };
        var response = await Client.CallAsync<ConsumerGroupHeartbeatResponse>(Coordinator, request, 1);
        if (response.ErrorCode != ErrorCode.None)
            (Generation, _next) = (JoinEpoch, null);
        else
        {
            (Generation, _next) = (response.MemberEpoch, response.Assignment?.TopicPartitions);
            _interval = TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
        }
    }
}
