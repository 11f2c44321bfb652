using RaftLog.Client.Admin;
using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Cli.Queues.Redrive;

/// <summary>
/// Makes a run the only member of the consumer group that stores its progress. All runs use the same instance id, which
/// the coordinator grants to one member until it leaves or its session expires (KIP-848).
/// </summary>
/// <remarks>
/// A transactional id would not do: the second run would abort the first run's records and send them again, and a share
/// group receives aborted records by default.
/// </remarks>
internal sealed class RedriveLock(RaftLogClient client, string group, string topic) : IAsyncDisposable
{
    private const string InstanceId = "raftlog-queue-redrive";
    private const int LeaveEpoch = -1;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private readonly AdminCalls _calls = new(client.Core);
    private readonly Coordinator _coordinator = new(client.Core, group);
    private readonly string _memberId = Guid.NewGuid().ToKafkaString();
    private readonly CancellationTokenSource _release = new();

    /// <summary>A heartbeat can change the epoch, so it must not overlap with a commit.</summary>
    private readonly SemaphoreSlim _requests = new(1);
    private int _epoch;
    private Task? _renewing;

    /// <summary>Waits until no other run holds the lock.</summary>
    internal async Task AcquireAsync(Action onWaiting, CancellationToken ct)
    {
        for (var isFirst = true; _renewing is null; isFirst = false)
        {
            try
            {
                await HeartbeatAsync(ct);
                _renewing = RenewAsync();
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnreleasedInstanceId)
            {
                if (isFirst)
                    onWaiting();
                await Task.Delay(Interval, ct);
            }
        }
    }

    /// <summary>Renews the session.</summary>
    /// <exception cref="RaftLogException">The lock is lost, or the coordinator is unreachable.</exception>
    internal Task ConfirmAsync(CancellationToken ct) => SerializeAsync(() => HeartbeatAsync(ct), ct);

    /// <summary>Commits offsets. The coordinator refuses them if the lock is lost.</summary>
    internal Task CommitAsync(IReadOnlyDictionary<TopicPartition, (long, string)> offsets, CancellationToken ct) =>
        SerializeAsync(
            () =>
                new GroupAdmin(client.Core, _calls).CommitAsync(
                    group,
                    new CommitIdentity(_memberId, _epoch),
                    offsets,
                    ct
                ),
            ct
        );

    public async ValueTask DisposeAsync()
    {
        await _release.CancelAsync();
        if (_renewing is not null)
        {
            // Failures do not matter here: the session also ends by its timeout.
            await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var timeout = new CancellationTokenSource(LeaveTimeout);
            _epoch = LeaveEpoch;
            await HeartbeatAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _release.Dispose();
        _requests.Dispose();
    }

    private async Task RenewAsync()
    {
        while (true)
        {
            await Task.Delay(Interval, _release.Token);
            await ConfirmAsync(_release.Token);
        }
    }

    private async Task SerializeAsync(Func<Task> request, CancellationToken ct)
    {
        await _requests.WaitAsync(ct);
        try
        {
            await request();
        }
        finally
        {
            _requests.Release();
        }
    }

    private async Task HeartbeatAsync(CancellationToken ct)
    {
        var response = await _calls.ReadCoordinatorAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            _calls.NewDeadline($"Locking group {group}"),
            _coordinator,
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = _memberId,
                MemberEpoch = _epoch,
                InstanceId = InstanceId,
                RebalanceTimeoutMs = _calls.TimeoutMs,
                SubscribedTopicNames = [topic],
                TopicPartitions = [],
            },
            static r =>
                AdminCalls.ProblemOf(
                    r.ErrorCode,
                    r.ErrorMessage,
                    r.ErrorCode
                        is ErrorCode.UnknownMemberId
                            or ErrorCode.FencedInstanceId
                            or ErrorCode.FencedMemberEpoch
                        ? "The run has lost its lock. Repeat the command."
                        : null
                ),
            ct
        );
        _epoch = response.MemberEpoch;
    }
}
