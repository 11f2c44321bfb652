namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A member of the classic protocol, with eager rebalances.</summary>
internal sealed class ClassicMember(KafkaClient client, string group, string topic) : GroupMember(client, group, topic)
{
    private const string ProtocolType = "consumer";
    private const string Assignor = "roundrobin";
    private const int SessionTimeoutMs = 6000;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    /// <summary>The <c>group.instance.id</c> of a static member.</summary>
    internal string? InstanceId { get; init; }

    internal override async Task<IReadOnlyList<int>> JoinAsync()
    {
        while (true)
        {
            var joined = await Client.CallAsync<JoinGroupResponse>(Coordinator, JoinRequest(), 7);
            if (joined.ErrorCode is ErrorCode.None or ErrorCode.MemberIdRequired)
                (Id, Generation) = (joined.MemberId, joined.GenerationId);
            if (!Accept(joined.ErrorCode))
                continue;
            var sync = new SyncGroupRequest
            {
                GroupId = Group,
                GenerationId = Generation,
                MemberId = Id,
                Assignments = await AssignAsync(joined.Members),
            };
            var synced = await Client.SendAsync<SyncGroupResponse>(Coordinator, sync, 4);
            if (Accept(synced.Error()) && WireFormat.TryReadPrefix(synced!.Assignment, out var version, out var bytes))
                return
                [
                    .. WireFormat
                        .Decode<ConsumerProtocolAssignment>(bytes, version)
                        .AssignedPartitions.SelectMany(static t => t.Partitions),
                ];
            await Client.BackOffAsync();
        }
    }

    internal override async Task KeepAssignmentAsync()
    {
        var request = new HeartbeatRequest
        {
            GroupId = Group,
            GenerationId = Generation,
            MemberId = Id,
            GroupInstanceId = InstanceId,
        };
        do await Client.Time.DelayAsync(HeartbeatInterval);
        while (Accept((await Client.CallAsync<HeartbeatResponse>(Coordinator, request, 4)).ErrorCode));
    }

    private bool Accept(ErrorCode error)
    {
        if (error == ErrorCode.UnknownMemberId)
            (Id, Generation) = ("", -1);
        return error == ErrorCode.None;
    }

    private JoinGroupRequest JoinRequest()
    {
        var subscription = WireFormat.EncodePrefixed(0, new ConsumerProtocolSubscription { Topics = [Topic] }, 0);
        return new JoinGroupRequest
        {
            GroupId = Group,
            MemberId = Id,
            GroupInstanceId = InstanceId,
            SessionTimeoutMs = SessionTimeoutMs,
            RebalanceTimeoutMs = 2 * SessionTimeoutMs,
            ProtocolType = ProtocolType,
            Protocols = [new() { Name = Assignor, Metadata = subscription }],
        };
    }

    /// <param name="members">Empty unless this member is the leader.</param>
    private async Task<List<SyncGroupRequest.AssignmentRow>> AssignAsync(List<JoinGroupResponse.Member> members)
    {
        var partitions = members.Count == 0 ? 0 : (await Client.DescribeAsync(Topic)).Partitions.Count;
        return
        [
            .. members.Select(
                (member, index) =>
                    new SyncGroupRequest.AssignmentRow { MemberId = member.MemberId, Assignment = AssignmentOf(index) }
            ),
        ];

        byte[] AssignmentOf(int member)
        {
            List<int> own =
            [
                .. Enumerable.Range(0, partitions).Where(partition => partition % members.Count == member),
            ];
            var assignment = new ConsumerProtocolAssignment
            {
                AssignedPartitions = [new() { Topic = Topic, Partitions = own }],
            };
            return WireFormat.EncodePrefixed(0, assignment, 0);
        }
    }
}
