using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Sharing;

/// <summary>Keeps a member in its share group. Locks belong to share sessions, so they survive a rejoin.</summary>
internal sealed class ShareMembership(ShareFlow flow, List<string> topics)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(10);

    private readonly ClientCore _client = flow.Client;
    private readonly Coordinator _coordinator = new(flow.Client, flow.GroupId);

    // A hosted handler reports missing topics itself.
    private readonly TopicCheck _topics = new(
        flow.Health.IsMonitored ? [] : topics,
        flow.Client.Calls.ProbeTimeout,
        flow.Client.Options.TimeProvider
    );
    private volatile GroupPartition[] _assignment = [];
    private int _epoch;
    private bool _hasAssignment;

    internal IReadOnlyList<GroupPartition> Assignment => _assignment;

    /// <summary>Sends heartbeats until cancelled, and then leaves the group.</summary>
    internal async Task RunAsync(CancellationToken closing, CancellationToken abort)
    {
        Backoff? backoff = null;
        while (!closing.IsCancellationRequested)
        {
            TimeSpan pause;
            try
            {
                pause = await HeartbeatAsync(abort).ConfigureAwait(false);
                backoff = null;
                flow.Health.Clear(this);
                await WarnOfMissingTopicsAsync(closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (CallFailedException e)
            {
                flow.Report(this, e.Problem);
                _hasAssignment = false;
                pause = (backoff ??= new Backoff(_client.Options.RetryBackoff, _client.Options.RetryBackoffMax)).Next();
            }

            await Task.Delay(pause, _client.Time, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The second attempt finds a coordinator that has moved. If both fail, the member's session times out.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var leaving = SendAsync(LeaveEpoch, abort);
            await ((Task)leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (leaving.IsCompletedSuccessfully && !leaving.Result.ErrorCode.IsRetriable())
                return;
        }
    }

    private async Task WarnOfMissingTopicsAsync(CancellationToken ct)
    {
        if (_topics.Unseen.Count == 0)
            return;
        var response = await _client.Metadata.RequestAsync(_topics.Unseen, mayCreate: false, ct).ConfigureAwait(false);
        foreach (var topic in _topics.FindMissing(response))
            ConsumerLog.NoTopic(flow.Log, flow.GroupId, topic);
    }

    /// <returns>The time until the next heartbeat.</returns>
    private async Task<TimeSpan> HeartbeatAsync(CancellationToken ct)
    {
        var response = await SendAsync(_epoch, ct).ConfigureAwait(false);
        var code = response.ErrorCode;
        if (
            _epoch != JoinEpoch
            && code is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.GroupIdNotFound
        )
        {
            (_epoch, _hasAssignment) = (JoinEpoch, false);
            return TimeSpan.Zero;
        }

        if (code != ErrorCode.None)
        {
            var remedy = code == ErrorCode.GroupIdNotFound ? "Choose a GroupId that no consumer group uses." : null;
            throw new CallFailedException(
                new Problem(code, Detail: response.ErrorMessage, Remedy: remedy),
                mayHaveArrived: true
            );
        }

        _epoch = response.MemberEpoch;
        if (response.Assignment?.TopicPartitions is { } assigned)
        {
            await _client.Metadata.RequestAsync(topics, mayCreate: false, ct).ConfigureAwait(false);
            _assignment =
            [
                .. from row in assigned
                join topic in _client.Metadata.View.Topics.Values on row.TopicId equals topic.Id
                from index in row.Partitions
                select new GroupPartition(topic.Id, topic.Name, index),
            ];
            _hasAssignment =
                _assignment.Length > 0 && _assignment.Length == assigned.Sum(static row => row.Partitions.Count);
            flow.Changed.Set();
        }

        return TimeSpan.FromMilliseconds(
            Math.Clamp(response.HeartbeatIntervalMs, 1, _hasAssignment ? int.MaxValue : 500)
        );
    }

    /// <summary>A request with the subscription makes the coordinator repeat the assignment.</summary>
    private async Task<ShareGroupHeartbeatResponse> SendAsync(int epoch, CancellationToken ct)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = flow.GroupId,
            MemberId = flow.MemberId,
            MemberEpoch = epoch,
            SubscribedTopicNames = _hasAssignment ? null : topics,
        };
        using var response = await _coordinator
            .RequestAsync<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
                _client.Calls,
                request,
                HeartbeatTimeout,
                ct
            )
            .ConfigureAwait(false);
        _coordinator.InvalidateOnError(response.Body.ErrorCode);
        return response.Body;
    }
}
