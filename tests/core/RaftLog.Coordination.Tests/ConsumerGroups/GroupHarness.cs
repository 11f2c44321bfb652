using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>A request and its response, once there is one.</summary>
internal sealed class RecordedRequest : IRequestHandle
{
    internal object? Response { get; private set; }

    internal bool IsAnswered => Response is not null;

    internal void Answer(object response)
    {
        Assert.Null(Response);
        Response = response;
    }

    internal T Is<T>() => Assert.IsType<T>(Response);

    internal JoinGroupResponse Join => Is<JoinGroupResponse>();

    internal SyncGroupResponse Sync => Is<SyncGroupResponse>();
}

/// <summary>
/// A group state machine with a serialized log and a manual clock. Decisions are appended and replayed at once, as if
/// appends committed immediately.
/// </summary>
internal sealed class GroupHarness : IGroupObserver
{
    internal const string Group = "g";
    internal const long StartUnixMs = 1_700_000_000_000;

    private readonly HarnessLog _log = new();
    private int _ids;

    internal GroupHarness(CoordinatorSettings? settings = null)
    {
        Settings = settings ?? new CoordinatorSettings();
        Machine = new GroupMachine(NewId, this) { Settings = Settings };
        Machine.BeginLeading(Now);
    }

    /// <summary>The end of every partition; null while its leader does not respond.</summary>
    internal long? HighWatermark { get; set; } = long.MaxValue;

    internal CoordinatorSettings Settings { get; }

    internal GroupMachine Machine { get; private set; }

    /// <summary>The existing topics, which other coordinators also see.</summary>
    internal TopicView Topics
    {
        get => Machine.Topics;
        set => Machine.Topics = value;
    }

    internal long UptimeMs { get; private set; }

    /// <summary>The size of a wall-clock jump. A nonzero value marks the date as untrusted.</summary>
    internal long JumpMs { get; set; }

    internal DecisionTime Now => new(StartUnixMs + UptimeMs + JumpMs, UptimeMs) { IsDateTrusted = JumpMs == 0 };

    internal IReadOnlyList<(byte[] Key, byte[]? Value)> Log => _log.Records;

    internal List<GroupRebalanceReason> Rebalances { get; } = [];

    internal ClassicGroup Live => Assert.IsType<ClassicGroup>(Machine.Find(Group));

    internal ClassicGroupState State => Live.State;

    /// <summary>Summaries of the events reported to operators.</summary>
    internal List<string> Told { get; } = [];

    public void RebalanceStarted(string groupId, GroupRebalanceReason reason)
    {
        Rebalances.Add(reason);
        Told.Add($"rebalance: {reason}");
    }

    public void RebalanceCompleted(string groupId, int generation, int members) =>
        Told.Add($"generation {generation} of {members}");

    public void MemberJoined(in MemberIdentity member, int members) =>
        Told.Add($"{member.ClientId}{member.ClientHost} joined: {members}");

    public void MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members) =>
        Told.Add(
            $"{member.ClientId}{member.ClientHost} left, {departure.Reason} after {departure.WaitedMs}{departure.ClientReason}: {members}"
        );

    public void OffsetsCommitted(string groupId, int partitions)
    {
        // Counted by metrics only.
    }

    public void CommitFenced(string groupId, TopicPartition partition, string clientId)
    {
        // Only logged.
    }

    public void OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition)
    {
        // Only logged.
    }

    public void OffsetsRemoved(string groupId, int partitions)
    {
        // Counted by metrics only.
    }

    internal static byte[] Subscription(params string[] topics) => Subscription(0, topics, []);

    /// <summary>Encodes a subscription. Version 1 and later include the owned partitions of the first topic.</summary>
    internal static byte[] Subscription(short version, string[] topics, IEnumerable<int> held)
    {
        var subscription = new ConsumerProtocolSubscription { Topics = [.. topics] };
        if (version >= 1)
            subscription.OwnedPartitions = [new() { Topic = topics[0], Partitions = [.. held] }];
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        writer.WriteInt16(version);
        subscription.ComputeSize(version);
        subscription.Write(ref writer, version);
        writer.Complete();
        return output.WrittenSpan.ToArray();
    }

    internal static JoinGroupRequest JoinRequest(
        string memberId = "",
        string? instanceId = null,
        string[]? protocols = null,
        string topic = "t",
        int sessionMs = 10_000,
        int rebalanceMs = 60_000,
        string type = "consumer",
        string group = Group
    ) =>
        new()
        {
            GroupId = group,
            MemberId = memberId,
            GroupInstanceId = instanceId,
            SessionTimeoutMs = sessionMs,
            RebalanceTimeoutMs = rebalanceMs,
            ProtocolType = type,
            Protocols =
            [
                .. (protocols ?? ["range"]).Select(name => new JoinGroupRequest.Protocol
                {
                    Name = name,
                    Metadata = Subscription(topic),
                }),
            ],
        };

    internal RecordedRequest Join(
        string memberId = "",
        string? instanceId = null,
        string[]? protocols = null,
        string topic = "t",
        int sessionMs = 10_000,
        int rebalanceMs = 60_000,
        string type = "consumer",
        short version = 9,
        string group = Group
    ) => Join(JoinRequest(memberId, instanceId, protocols, topic, sessionMs, rebalanceMs, type, group), version);

    internal RecordedRequest Join(JoinGroupRequest request, short version = 9) =>
        Ask(caller => Machine.DecideJoin(caller, request, Now), version);

    /// <summary>Joins like a client of version 4 or later: gets a member id first, then joins with it.</summary>
    internal (string MemberId, RecordedRequest Join) JoinTwice(
        string[]? protocols = null,
        string topic = "t",
        int sessionMs = 10_000,
        int rebalanceMs = 60_000
    )
    {
        var first = Join(protocols: protocols, topic: topic, sessionMs: sessionMs, rebalanceMs: rebalanceMs);
        Assert.Equal(ErrorCode.MemberIdRequired, first.Join.ErrorCode);
        var memberId = first.Join.MemberId;
        return (
            memberId,
            Join(memberId, protocols: protocols, topic: topic, sessionMs: sessionMs, rebalanceMs: rebalanceMs)
        );
    }

    internal RecordedRequest Sync(
        string memberId,
        int generation,
        string? instanceId = null,
        short version = 5,
        params (string Member, string Assignment)[] assignments
    )
    {
        var request = new SyncGroupRequest
        {
            GroupId = Group,
            MemberId = memberId,
            GenerationId = generation,
            GroupInstanceId = instanceId,
            ProtocolType = version >= 5 ? Live.MemberType : null,
            ProtocolName = version >= 5 ? Live.ProtocolName : null,
            Assignments =
            [
                .. assignments.Select(static row => new SyncGroupRequest.AssignmentRow
                {
                    MemberId = row.Member,
                    Assignment = System.Text.Encoding.ASCII.GetBytes(row.Assignment),
                }),
            ],
        };
        return Ask(caller => Machine.DecideSync(caller, request, Now), version);
    }

    internal ErrorCode Heartbeat(string memberId, int generation, string? instanceId = null) =>
        Ask(caller =>
                Machine.DecideHeartbeat(
                    caller,
                    new HeartbeatRequest
                    {
                        GroupId = Group,
                        MemberId = memberId,
                        GenerationId = generation,
                        GroupInstanceId = instanceId,
                    },
                    Now
                )
            )
            .Is<HeartbeatResponse>()
            .ErrorCode;

    internal LeaveGroupResponse Leave(params (string MemberId, string? InstanceId)[] members) =>
        Ask(caller =>
                Machine.DecideLeave(
                    caller,
                    new LeaveGroupRequest
                    {
                        GroupId = Group,
                        Members =
                        [
                            .. members.Select(static row => new LeaveGroupRequest.MemberIdentity
                            {
                                MemberId = row.MemberId,
                                GroupInstanceId = row.InstanceId,
                            }),
                        ],
                    },
                    Now
                )
            )
            .Is<LeaveGroupResponse>();

    internal ErrorCode Commit(
        long offset,
        string memberId = "",
        int generation = -1,
        string? instanceId = null,
        short version = 8,
        string metadata = "",
        string topic = "t",
        int partition = 0,
        long retentionMs = -1,
        long? producerId = null,
        string group = Group
    )
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = memberId,
            GenerationIdOrMemberEpoch = generation,
            GroupInstanceId = instanceId,
            RetentionTimeMs = retentionMs,
            Topics =
            [
                new OffsetCommitRequest.Topic
                {
                    Name = topic,
                    TopicId = Topics.TryGet(topic, out var known) ? known.Id : Guid.Empty,
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = partition,
                            CommittedOffset = offset,
                            CommittedLeaderEpoch = 7,
                            CommittedMetadata = metadata,
                        },
                    ],
                },
            ],
        };
        var needed = Machine.ListEndsNeeded(request).Where(_ => HighWatermark is not null);
        Machine.RecordEnds(group, needed.ToDictionary(static each => each, _ => HighWatermark.GetValueOrDefault()));
        var response = Ask(
                caller =>
                    producerId is null
                        ? Machine.DecideOffsetCommit(caller, request, Now)
                        : Machine.DecideTransactionalCommit(caller, request, Now),
                version,
                producerId
            )
            .Is<OffsetCommitResponse>();
        return Assert.Single(Assert.Single(response.Topics).Partitions).ErrorCode;
    }

    internal void EndTransaction(long producerId, bool commits)
    {
        _log.AddMarker(producerId, commits);
        Machine.ReplayTransactionEnd(producerId, commits);
    }

    internal OffsetFetchResponse.Group Fetch(
        List<OffsetFetchRequest.TopicsRow>? topics,
        bool requireStable = false,
        string group = Group
    ) =>
        Ask(caller =>
                Machine.DecideOffsetFetch(
                    caller,
                    new OffsetFetchRequest.Group { GroupId = group, Topics = topics },
                    requireStable
                )
            )
            .Is<OffsetFetchResponse.Group>();

    internal OffsetFetchResponse.Partitions FetchOne(
        string topic = "t",
        int partition = 0,
        bool requireStable = false
    ) =>
        Assert.Single(
            Assert
                .Single(Fetch([new() { Name = topic, PartitionIndexes = [partition] }], requireStable).Topics)
                .Partitions
        );

    internal OffsetDeleteResponse DeleteOffset(string topic, int partition = 0) =>
        Ask(caller =>
                Machine.DecideOffsetDelete(
                    caller,
                    new OffsetDeleteRequest
                    {
                        GroupId = Group,
                        Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition }] }],
                    }
                )
            )
            .Is<OffsetDeleteResponse>();

    internal ErrorCode Delete() =>
        Ask(caller => Machine.DecideDelete(caller, Group)).Is<DeleteGroupsResponse.DeletableGroupResult>().ErrorCode;

    internal DescribeGroupsResponse.DescribedGroup Describe(short version = 6, string group = Group) =>
        Ask(caller => Machine.DecideDescribe(caller, group), version).Is<DescribeGroupsResponse.DescribedGroup>();

    internal RecordedRequest Ask(Func<GroupCaller, GroupDecision> decide, short version = 9, long? producerId = null)
    {
        var asked = new RecordedRequest();
        Apply(decide(new GroupCaller(asked, version, "client", "/10.0.0.7")), producerId);
        RunDueTimers();
        return asked;
    }

    /// <summary>Appends and replays a decision, then sends its responses.</summary>
    internal void Apply(GroupDecision decision, long? producerId = null)
    {
        foreach (var record in decision.Records)
        {
            var (key, value) = GroupRecordCodec.Write(record);
            _log.Add(key, value, Now.UnixMs, producerId);
            if (producerId is { } id)
                Machine.ReplayInTransaction(record, id);
            else
                Machine.Replay(record, Now.UnixMs);
        }

        foreach (var response in decision.Responses.ToArray())
            ((RecordedRequest)response.Handle).Answer(response.Response);
    }

    /// <summary>Applies a record written by another broker.</summary>
    internal void Take(byte[] key, byte[]? value)
    {
        _log.Add(key, value, Now.UnixMs);
        Machine.Replay(GroupRecordCodec.Read(key, value)!, Now.UnixMs); // a known record type
    }

    /// <summary>Advances the clock, firing each timer at its due time.</summary>
    internal void Advance(long ms)
    {
        var end = UptimeMs + ms;
        while (Machine.NextTimerMs is { } next && next <= end)
        {
            UptimeMs = Math.Max(UptimeMs, next);
            Apply(Machine.DecideNextTimer(Now));
        }

        UptimeMs = end;
    }

    /// <summary>
    /// Fails over to a coordinator that has only the log, possibly compacted. Pending requests get no response.
    /// </summary>
    internal void Failover()
    {
        var before = StoredBytes(Machine);
        Machine.DrainPendingRequests();
        var topics = Topics;

        // The log length selects the compacted range, so random histories cover every case.
        var (all, third) = (_log.Count, _log.Count / 3);
        ReadOnlySpan<(int From, int End)> ways = [(0, 0), (0, third), (0, all), (third, 2 * third), (2 * third, all)];
        var (from, end) = ways[all % ways.Length];
        Machine = Load(from, end);
        Topics = topics;
        Assert.Equal(before, StoredBytes(Machine));
        Machine.BeginLeading(Now);
        RunDueTimers();
    }

    /// <summary>A machine made from the log alone.</summary>
    internal GroupMachine Load(int compactedFrom = 0, int compactedEnd = 0)
    {
        var machine = new GroupMachine(NewId, this) { Settings = Settings };
        _log.ReplayInto(machine, compactedFrom, compactedEnd);
        return machine;
    }

    /// <summary>The durable state in bytes: equal for equal states.</summary>
    internal static List<string> StoredBytes(GroupMachine machine) =>
        [
            .. machine
                .StoredRecords()
                .Select(GroupRecordCodec.Write)
                .Select(static pair => $"{Convert.ToHexString(pair.Key)}={Convert.ToHexString(pair.Value ?? [])}")
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>A group with this many dynamic members, all with an assignment; the first one leads.</summary>
    internal string[] StableGroup(int members = 1, string topic = "t")
    {
        var joins = new List<(string MemberId, RecordedRequest Join)>();
        for (var i = 0; i < members; i++)
            joins.Add(JoinTwice(topic: topic));
        Advance(Settings.InitialRebalanceDelayMs * 3L);
        var ids = joins.Select(static join => join.MemberId).ToArray();
        var generation = joins[0].Join.Join.GenerationId;
        Assert.All(joins, join => Assert.Equal(generation, join.Join.Join.GenerationId));
        var assignments = ids.Select(static (id, i) => (id, $"part-{i}")).ToArray();
        foreach (var id in ids[1..])
            Sync(id, generation);
        Assert.Equal(ErrorCode.None, Sync(ids[0], generation, assignments: assignments).Sync.ErrorCode);
        foreach (var id in ids[1..])
            Sync(id, generation);
        Assert.Equal(ClassicGroupState.Stable, State);
        return ids;
    }

    private void RunDueTimers()
    {
        while (Machine.NextTimerMs is { } next && next <= UptimeMs)
            Apply(Machine.DecideNextTimer(Now));
    }

    private Guid NewId()
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(12), ++_ids);
        return new Guid(bytes, bigEndian: true);
    }
}
