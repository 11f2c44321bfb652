using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Sharing;

/// <summary>
/// A share session with one broker, on a connection of its own. One fetch and one acknowledgement may be in flight at a
/// time. Any session error closes the connection, which makes the broker release the locks. Used only on the flow's
/// loop.
/// </summary>
internal sealed class ShareSession : IDisposable
{
    private const int CloseEpoch = -1;
    private const sbyte RecordLimitMode = 1;
    private const int FetchBytesMax = 16 << 20;

    /// <summary>
    /// On Apache Kafka an acknowledgement waits behind the connection's long poll. Fetches therefore wait only briefly
    /// while a record that is younger than <see cref="ShortJobTime"/> is being processed.
    /// </summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ShortJobTime = TimeSpan.FromSeconds(1);

    private readonly ShareFlow _flow;
    private readonly BrokerAddress _broker;
    private readonly ConnectionSet _connections;
    private readonly Task<BrokerConnection> _connection;
    private readonly Dictionary<GroupPartition, ShareLocks> _locks = [];
    private Dictionary<(Guid, int), GroupPartition> _partitions = [];
    private Task<PooledResponse<ShareFetchResponse>>? _fetch;
    private Task<PooledResponse<ShareAcknowledgeResponse>>? _acknowledgement;
    private TimeSpan _lockDuration;
    private TimeSpan _pausedUntil;
    private int _epoch;

    internal ShareSession(ShareFlow flow, BrokerAddress broker)
    {
        (_flow, _broker, _connections) = (flow, broker, new ConnectionSet(flow.Client.Services));
        _connection = Watch(_connections.GetAsync(broker, CancellationToken.None));
    }

    /// <summary>True unless the last fetch returned no records.</summary>
    internal bool HasBacklog { get; private set; } = true;

    /// <summary>The capacity that the fetch in flight has reserved.</summary>
    internal int Reserved { get; private set; }

    internal TimeSpan FetchedAt { get; private set; }

    internal bool CanFetch => _connection.IsCompletedSuccessfully && _fetch is null && _flow.Now >= _pausedUntil;

    /// <summary>True if the session has neither locks nor requests.</summary>
    internal bool IsUnused =>
        _fetch is null && _acknowledgement is null && _locks.Values.All(static locks => locks.IsEmpty);

    public void Dispose() => Abort("The consumer closed before they were acknowledged.");

    internal void Abort(string reason)
    {
        _connections.Dispose();
        foreach (var locks in _locks.Values)
            locks.LoseAll(reason);
        Discard(_fetch);
        Discard(_acknowledgement);
    }

    /// <summary>
    /// Handles the responses that have arrived, and sends the acknowledgements and renewals that are due.
    /// </summary>
    /// <exception cref="CallFailedException">The session has failed.</exception>
    /// <exception cref="RaftLogException">A response is corrupt.</exception>
    internal void Advance()
    {
        if (_connection.IsCompleted)
            _connection.GetAwaiter().GetResult();

        // A fetch response may return a record that the earlier acknowledgement released, so that goes first.
        if (_acknowledgement is { IsCompleted: true })
            Receive(ref _acknowledgement, Acknowledged);
        if (_fetch is { IsCompleted: true })
            Receive(ref _fetch, Fetched);
        foreach (var locks in _locks.Values)
            locks.Expire(_lockDuration);
        if (_acknowledgement is null && _epoch > 0)
            SendAcknowledgements();
    }

    /// <summary>Closes the session once all outcomes are sent. Returns true when the broker has responded.</summary>
    internal bool TryClose()
    {
        // The last fetch may still acquire records, which must be released as untried.
        if (_fetch is not null)
            return false;
        if (_acknowledgement is not null || _epoch <= 0)
            return _acknowledgement is null;
        _epoch = CloseEpoch;
        _acknowledgement = Send<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
            new()
            {
                GroupId = _flow.GroupId,
                MemberId = _flow.MemberId,
                ShareSessionEpoch = CloseEpoch,
            }
        );
        return false;
    }

    internal void Fetch(IEnumerable<GroupPartition> partitions, int recordsMax, bool reserves, TimeSpan wait)
    {
        if (wait > ShortWait && _locks.Values.Any(locks => locks.HasUnsettledSince(_flow.Now - ShortJobTime)))
            wait = ShortWait;
        var wanted = partitions.ToDictionary(static p => (p.TopicId, p.Partition));
        var request = new ShareFetchRequest
        {
            GroupId = _flow.GroupId,
            MemberId = _flow.MemberId,
            ShareSessionEpoch = NextEpoch(),
            MaxWaitMs = (int)wait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = FetchBytesMax,
            MaxRecords = recordsMax,
            BatchSize = recordsMax,
            ShareAcquireMode = RecordLimitMode,
        };
        foreach (var added in wanted.Values.Except(_partitions.Values).GroupBy(static p => p.TopicId))
            request.Topics.Add(
                new()
                {
                    TopicId = added.Key,
                    Partitions =
                    [
                        .. added.Select(static p => new ShareFetchRequest.FetchPartition
                        {
                            PartitionIndex = p.Partition,
                        }),
                    ],
                }
            );
        foreach (
            var removed in _partitions
                .Values.Except(wanted.Values)
                .GroupBy(static p => p.TopicId, static p => p.Partition)
        )
            request.ForgottenTopicsData.Add(new() { TopicId = removed.Key, Partitions = [.. removed] });
        (_partitions, Reserved, FetchedAt) = (wanted, reserves ? recordsMax : 0, _flow.Now);
        _fetch = Send<ShareFetchRequest, ShareFetchResponse>(request);
    }

    private static void Receive<T>(ref Task<PooledResponse<T>>? call, Action<T> handle)
    {
        using var response = call!.GetAwaiter().GetResult(); // The caller has seen the call complete.
        call = null;
        handle(response.Body);
    }

    private static void Discard<T>(Task<PooledResponse<T>>? call) =>
        call?.ContinueWith(
            static done => done.Result.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion,
            TaskScheduler.Default
        );

    private void Fetched(ShareFetchResponse response)
    {
        Check(response.ErrorCode, response.ErrorMessage, response.AcquisitionLockTimeoutMs);
        (Reserved, HasBacklog) = (0, false);
        var hasErrors = false;
        foreach (
            var (topicId, row) in response.Responses.SelectMany(
                static t => t.Partitions,
                static (t, p) => (t.TopicId, p)
            )
        )
        {
            if (!_partitions.TryGetValue((topicId, row.PartitionIndex), out var partition))
                continue;
            if (row.ErrorCode != ErrorCode.None)
            {
                hasErrors = true;
                _flow.Report(
                    _broker,
                    new Problem(
                        row.ErrorCode,
                        _broker.ToString(),
                        $"Partition {partition.Name}: {row.ErrorMessage ?? row.ErrorCode.DefaultMessage()}"
                    )
                );
                _pausedUntil = _flow.Now + _flow.Client.Options.RetryBackoff;
            }
            else if (row.AcquiredRecords.Count > 0)
            {
                HasBacklog = true;
                if (!_locks.TryGetValue(partition, out var locks))
                    _locks[partition] = locks = new ShareLocks(_flow, partition);
                locks.Acquired(row).ForEach(_flow.Deliver);
            }
        }

        if (!hasErrors)
            _flow.Health.Clear(_broker);

        // One failing partition must not slow down the others.
        if (HasBacklog)
            _pausedUntil = TimeSpan.Zero;
    }

    private void SendAcknowledgements()
    {
        var request = new ShareAcknowledgeRequest { GroupId = _flow.GroupId, MemberId = _flow.MemberId };
        foreach (var (partition, locks) in _locks)
        {
            if (locks.IsEmpty)
                _locks.Remove(partition);
            if (locks.TakeBatches(_lockDuration) is not { Count: > 0 } batches)
                continue;
            if (request.Topics.Find(known => known.TopicId == partition.TopicId) is not { } topic)
                request.Topics.Add(topic = new() { TopicId = partition.TopicId });
            topic.Partitions.Add(new() { PartitionIndex = partition.Partition, AcknowledgementBatches = batches });
            request.IsRenewAck |= locks.IsRenewing;
        }

        if (request.Topics.Count == 0)
            return;
        request.ShareSessionEpoch = NextEpoch();
        _acknowledgement = Send<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(request);
    }

    private void Acknowledged(ShareAcknowledgeResponse response)
    {
        Check(response.ErrorCode, response.ErrorMessage, response.AcquisitionLockTimeoutMs);
        foreach (var (partition, locks) in _locks)
        {
            var row = response
                .Responses.Find(topic => topic.TopicId == partition.TopicId)
                ?.Partitions.Find(p => p.PartitionIndex == partition.Partition);
            locks.Acknowledged(new Problem(row?.ErrorCode ?? ErrorCode.UnknownServerError, Detail: row?.ErrorMessage));
        }
    }

    private void Check(ErrorCode error, string? message, int lockMs)
    {
        if (error != ErrorCode.None)
            throw new CallFailedException(new Problem(error, _broker.ToString(), message), mayHaveArrived: true);
        if (lockMs > 0)
            _lockDuration = TimeSpan.FromMilliseconds(lockMs);
    }

    private int NextEpoch()
    {
        var epoch = _epoch;
        _epoch = epoch == int.MaxValue ? 1 : epoch + 1;
        return epoch;
    }

    private Task<PooledResponse<TResponse>> Send<TRequest, TResponse>(TRequest request)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var client = _flow.Client;
        var detector = new LeaderChangeDetector(
            client.Metadata,
            _broker,
            _partitions.Values.Select(static p => p.Name),
            ShareFlow.FetchWait
        );
        return Watch(
            _connection
                .Result.CallAsync<TRequest, TResponse>(
                    request,
                    client.Options.RequestTimeout + ShareFlow.FetchWait,
                    CancellationToken.None,
                    detector
                )
                .AsTask()
        );
    }

    /// <summary>
    /// Wakes the loop when a task completes. Observes its exception, in case the session has ended by then.
    /// </summary>
    private Task<T> Watch<T>(Task<T> task)
    {
        task.ConfigureAwait(false)
            .GetAwaiter()
            .UnsafeOnCompleted(() =>
            {
                _ = task.Exception;
                _flow.Changed.Set();
            });
        return task;
    }
}
