using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Admin.Redrive;

/// <summary>
/// Makes a run the only member of the consumer group that stores its progress. All runs use the same instance id, which
/// the coordinator grants to one member until it leaves or its session expires (KIP-848).
/// </summary>
/// <remarks>
/// A transactional id would not do: the second run would abort the first run's records and send them again, and a share
/// group receives aborted records by default.
/// </remarks>
internal sealed class RedriveLock(IRedriveCluster cluster, string group, string topic, Guid runId) : IAsyncDisposable
{
    private const string InstanceId = "raftlog-queue-redrive";
    private const int LeaveEpoch = -1;
    private const int RebalanceTimeoutMs = 30_000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private readonly string _memberId = runId.ToKafkaString();
    private readonly CancellationTokenSource _release = new();

    /// <summary>A heartbeat can change the epoch, so it must not overlap with a commit.</summary>
    private readonly SemaphoreSlim _requests = new(1);
    private int _epoch;
    private Task? _renewing;

    /// <summary>Returns the next step after a heartbeat's error; null if there is no specific advice.</summary>
    internal static string? AdviceFor(ErrorCode error) =>
        error is ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId or ErrorCode.FencedMemberEpoch
            ? "The run has lost its lock. Repeat the command."
            : null;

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
            catch (Exception e) when (cluster.ErrorOf(e)?.Code == ErrorCode.UnreleasedInstanceId)
            {
                if (isFirst)
                    onWaiting();
                await Task.Delay(Interval, cluster.Time, ct);
            }
        }
    }

    /// <summary>Renews the session. Fails if the lock is lost, or the coordinator is unreachable.</summary>
    internal Task ConfirmAsync(CancellationToken ct) => SerializeAsync(() => HeartbeatAsync(ct), ct);

    /// <summary>Commits offsets. The coordinator refuses them if the lock is lost.</summary>
    internal Task CommitAsync(Dictionary<TopicPartition, (long, string)> offsets, CancellationToken ct) =>
        SerializeAsync(() => cluster.CommitAsync(group, (_memberId, _epoch), offsets), ct);

    public async ValueTask DisposeAsync()
    {
        await _release.CancelAsync();
        if (_renewing is not null)
        {
            // Failures do not matter here: the session also ends by its timeout.
            await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var timeout = new CancellationTokenSource(LeaveTimeout, cluster.Time);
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
            await Task.Delay(Interval, cluster.Time, _release.Token);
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

    private async Task HeartbeatAsync(CancellationToken ct) =>
        _epoch = await cluster.HeartbeatAsync(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = _memberId,
                MemberEpoch = _epoch,
                InstanceId = InstanceId,
                RebalanceTimeoutMs = RebalanceTimeoutMs,
                SubscribedTopicNames = [topic],
                TopicPartitions = [],
            },
            ct
        );
}
