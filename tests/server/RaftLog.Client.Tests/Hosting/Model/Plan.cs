using RaftLog.Records;
using static RaftLog.Client.Tests.Hosting.Model.Operation;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>The workload and the operations of a seed. They depend on nothing else.</summary>
internal sealed class Plan
{
    internal const int Producers = 2;
    private const int MembersMax = 3;

    private static readonly (string Api, string Error)[] DataErrors =
    [
        ("Produce", "NOT_LEADER_OR_FOLLOWER"),
        ("Produce", "NOT_ENOUGH_REPLICAS"),
        ("Produce", "REQUEST_TIMED_OUT"),
        ("Produce", "INVALID_RECORD"),
        ("Produce", "TOPIC_AUTHORIZATION_FAILED"),
        ("InitProducerId", "COORDINATOR_LOAD_IN_PROGRESS"),
        ("Fetch", "NOT_LEADER_OR_FOLLOWER"),
        ("Fetch", "KAFKA_STORAGE_ERROR"),
        ("Fetch", "OFFSET_OUT_OF_RANGE"),
        ("ListOffsets", "OFFSET_NOT_AVAILABLE"),
        ("Metadata", "LEADER_NOT_AVAILABLE"),
        ("FindCoordinator", "COORDINATOR_NOT_AVAILABLE"),
        ("OffsetCommit", "NOT_COORDINATOR"),
        ("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS"),
        ("OffsetFetch", "NOT_COORDINATOR"),
    ];

    private static readonly (string Api, string Error)[] ConsumerErrors =
    [
        ("ConsumerGroupHeartbeat", "FENCED_MEMBER_EPOCH"),
        ("ConsumerGroupHeartbeat", "NOT_COORDINATOR"),
        ("OffsetCommit", "STALE_MEMBER_EPOCH"),
    ];

    private static readonly (string Api, string Error)[] ClassicErrors =
    [
        ("Heartbeat", "REBALANCE_IN_PROGRESS"),
        ("Heartbeat", "ILLEGAL_GENERATION"),
        ("JoinGroup", "NOT_COORDINATOR"),
        ("SyncGroup", "REBALANCE_IN_PROGRESS"),
    ];

    private static readonly (string Api, string Error)[] ShareErrors =
    [
        ("ShareGroupHeartbeat", "FENCED_MEMBER_EPOCH"),
        ("ShareGroupHeartbeat", "NOT_COORDINATOR"),
        ("ShareGroupHeartbeat", "GROUP_AUTHORIZATION_FAILED"),
        ("ShareFetch", "NOT_LEADER_OR_FOLLOWER"),
        ("ShareFetch", "SHARE_SESSION_NOT_FOUND"),
        ("ShareAcknowledge", "INVALID_SHARE_SESSION_EPOCH"),
        ("ShareAcknowledge", "NOT_LEADER_OR_FOLLOWER"),
    ];

    private static readonly (string Api, string Error)[] TransactionErrors =
    [
        ("EndTxn", "CONCURRENT_TRANSACTIONS"),
        ("EndTxn", "NOT_COORDINATOR"),
        ("TxnOffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS"),
    ];

    private readonly Random _random;
    private readonly List<Operation> _operations = [];
    private readonly List<string> _members = [];
    private readonly List<string> _readers = [];
    private int _joins;

    internal Plan(ulong seed)
    {
        // Random's first outputs are alike for consecutive seeds.
        _random = new Random((int)(unchecked(seed * 0x9E3779B97F4A7C15) >> 33));
        Seed = seed;
        Workload = NewWorkload();
        AddMember();
        AddSend();
        for (var steps = _random.Next(8, 16); steps > 0; steps--)
        {
            AddStep();
            if (OneIn(2))
                _operations.Add(new Wait(_random.Next(1, 16)));
        }
    }

    internal ulong Seed { get; }

    internal Workload Workload { get; }

    internal IReadOnlyList<Operation> Operations => _operations;

    internal static string ProducerName(int number) => $"producer{number}";

    private Workload NewWorkload()
    {
        var style = Seed % 5 == 3 ? MemberStyle.HostedQueue : (MemberStyle)_random.Next((int)MemberStyle.HostedQueue);
        var ackMode = style switch
        {
            MemberStyle.ReadBatchesAsync => Any(Enum.GetValues<AckMode>()),
            MemberStyle.ReadAsync or MemberStyle.RunAsync => Any([AckMode.OnNext, AckMode.Explicit, AckMode.Manual]),
            _ => AckMode.OnNext,
        };

        // A hosted handler cannot choose its protocol.
        var protocol = style >= MemberStyle.Hosted ? GroupProtocol.Consumer : Any(Enum.GetValues<GroupProtocol>());
        return new Workload(
            style,
            ackMode,
            protocol,
            Any(Enum.GetValues<Ordering>()),
            Partitions: _random.Next(1, 5),
            FetchBytes: Any([600, 1 << 20]),
            CommitIntervalMs: Any([100, 1000]),
            LingerMs: Any([0, 5]),
            DeliveryTimeoutMs: Any([2000, 30_000]),
            Any([CompressionCodec.None, CompressionCodec.Lz4])
        );
    }

    private void AddStep()
    {
        switch (_random.Next(100))
        {
            case < 24:
                AddSend();
                break;
            case < 28:
                _operations.Add(
                    new SendOddTimestamp(
                        _random.Next(8),
                        Any([long.MaxValue / 2, -long.MaxValue / 2, 1_700_000_000_000_000])
                    )
                );
                break;
            case < 38:
                AddMember();
                break;
            case < 44:
                RemoveMember();
                break;
            case < 50:
                AddReader();
                break;
            case < 52:
                _operations.Add(new ReadBacklog(UsesReader: OneIn(2)));
                break;
            case < 60:
                AddCutOff();
                break;
            case < 64:
                AddSettled(new ExpireMember(Any(_members), IsSilent: OneIn(2)));
                break;
            case < 73:
                AddRequestFault();
                break;
            case < 76:
                _operations.Add(new ResetConnections(AnyBroker()));
                break;
            case < 79:
                _operations.Add(new TakeDown(AnyBroker(), Any(Enum.GetValues<Outage>())));
                break;
            case < 84:
                _operations.Add(new MoveLeader(_random.Next(8)));
                break;
            case < 88:
                _operations.Add(new AddPartition());
                break;

            // Transactions commit offsets by topic name, so they cannot be safe across a recreation
            // (docs/internals/adr/0014-client.md).
            case < 92 when !Workload.HasTransactions:
                AddSettled(new RecreateTopic(Unnoticed: OneIn(2)));
                break;
            case < 97:
                _operations.Add(new Heal());
                break;
            default:
                _operations.Add(new Converge());
                break;
        }
    }

    /// <summary>Adds an operation that matters most when the members have partitions and offsets.</summary>
    private void AddSettled(Operation operation)
    {
        if (!OneIn(3))
            _operations.Add(new Converge());
        _operations.Add(operation);
    }

    private void AddSend()
    {
        var isBacklog = OneIn(8);
        var style = isBacklog ? SendStyle.EnqueueAndFlush : Any(Enum.GetValues<SendStyle>());
        _operations.Add(
            new Send(
                _random.Next(Producers),
                style,
                Callers: _random.Next(1, 4),
                Records: isBacklog ? 80 : _random.Next(1, 8),
                _random.Next(1000)
            )
        );
    }

    private void AddMember()
    {
        if (_members.Count == MembersMax)
            RemoveMember();
        _members.Add($"member{++_joins}");
        _operations.Add(new Join(_members[^1]));
    }

    private void RemoveMember()
    {
        var member = Any(_members);
        _members.Remove(member);
        _operations.Add(new Leave(member, Crashes: OneIn(3)));
        if (_members.Count == 0)
            AddMember();
    }

    private void AddReader()
    {
        _readers.Add($"reader{_readers.Count + 1}");
        _operations.Add(new Read(_readers[^1], Follows: OneIn(2)));
    }

    private void AddCutOff()
    {
        var (client, apis) = _random.Next(5) switch
        {
            < 2 => (ProducerName(_random.Next(Producers)), Any(["", "Produce", "Metadata"])),
            2 when _readers.Count > 0 => (Any(_readers), Any(["", "Fetch"])),
            _ when Workload.IsQueue => (
                Any(_members),
                Any(["", "ShareFetch", "Produce", "Metadata", "ShareAcknowledge", "ShareGroupHeartbeat"])
            ),
            _ => (
                Any(_members),
                Any([
                    "",
                    "Fetch",
                    "Produce",
                    "Metadata",
                    "OffsetCommit,TxnOffsetCommit",
                    "Heartbeat,ConsumerGroupHeartbeat",
                ])
            ),
        };
        _operations.Add(new CutOff(client, Broker: OneIn(3) ? 0 : AnyBroker(), IsSilent: OneIn(2), apis));
    }

    private void AddRequestFault()
    {
        var groupErrors =
            Workload.IsQueue ? ShareErrors
            : Workload.Protocol == GroupProtocol.Consumer ? ConsumerErrors
            : ClassicErrors;
        var (api, error) = Any([.. DataErrors, .. groupErrors, .. Workload.HasTransactions ? TransactionErrors : []]);
        var times = _random.Next(1, 4);
        _operations.Add(OneIn(3) ? new LoseResponses(api, times) : new FailRequests(api, error, times));
    }

    private int AnyBroker() => _random.Next(1, ModelCluster.Brokers + 1);

    private bool OneIn(int cases) => _random.Next(cases) == 0;

    private T Any<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
}
