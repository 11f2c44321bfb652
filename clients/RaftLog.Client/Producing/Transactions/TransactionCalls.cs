using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing.Transactions;

/// <summary>
/// Sends a transactional producer's coordinator requests, with retries. Failures throw <see cref="RaftLogException"/>.
/// Thread-safe.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="settings">The producer's transaction settings.</param>
/// <param name="connections">The producer's connections.</param>
/// <param name="end">Cancelled when the producer is disposed.</param>
internal sealed class TransactionCalls(
    ClientCore client,
    TransactionSettings settings,
    ConnectionSet connections,
    CancellationToken end
)
{
    /// <summary>
    /// The maximum wait for a response. An unresponsive coordinator must be detected before the transaction times out.
    /// </summary>
    private static readonly TimeSpan ResponseTimeoutMax = TimeSpan.FromSeconds(10);

    private readonly BrokerCalls _calls = new(client.Options, connections);
    private readonly Coordinator _coordinator = Coordinator.OfTransactions(client, settings.Id);
    private readonly TimeSpan _timeout =
        client.Options.RequestTimeout < ResponseTimeoutMax ? client.Options.RequestTimeout : ResponseTimeoutMax;
    private volatile Problem? _lastProblem;
    private volatile bool _hasUnconfirmedRequests;

    internal string Id => settings.Id;

    /// <summary>The error of the request being retried, or null.</summary>
    internal Problem? LastProblem => _lastProblem;

    /// <summary>
    /// True if a request since the last <see cref="InitAsync"/> got no response and may still reach the coordinator.
    /// </summary>
    internal bool HasUnconfirmedRequests => _hasUnconfirmedRequests;

    /// <summary>
    /// Requests a new epoch. Sends the previous id and epoch, so that the request fails if another producer has taken
    /// over (KIP-360).
    /// </summary>
    internal async Task<ProducerIdentity> InitAsync(ProducerIdentity last)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = Id,
            TransactionTimeoutMs = (int)Math.Ceiling(settings.Timeout.TotalMilliseconds),
            ProducerId = last.Id,
            ProducerEpoch = last.Epoch,
        };
        var identity = last;
        await RetryAsync(
                NewDeadline($"Starting transactions as {Id}"),
                _coordinator,
                work: null,
                async (connection, timeout) =>
                {
                    using var response = await connection
                        .CallAsync<InitProducerIdRequest, InitProducerIdResponse>(request, timeout, end)
                        .ConfigureAwait(false);
                    var isV2 = settings.MayUseV2 && connection.Versions.HasFeature("transaction.version", level: 2);
                    identity = new ProducerIdentity(response.Body.ProducerId, response.Body.ProducerEpoch, isV2);
                    return new Problem(response.Body.ErrorCode);
                },
                end
            )
            .ConfigureAwait(false);
        _hasUnconfirmedRequests = false;
        return identity;
    }

    internal Task AddPartitionsAsync(TransactionWork work, IReadOnlyCollection<TopicPartition> partitions)
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = Id,
            V3AndBelowProducerId = work.Identity.Id,
            V3AndBelowProducerEpoch = work.Identity.Epoch,
        };
        foreach (var topic in partitions.GroupBy(static p => p.Topic, static p => p.Partition))
            request.V3AndBelowTopics.Add(
                new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic { Name = topic.Key, Partitions = [.. topic] }
            );
        return RetryAsync(
            NewDeadline($"Adding partitions to a transaction of {Id}"),
            _coordinator,
            work,
            async (connection, timeout) =>
            {
                using var response = await connection
                    .CallAsync<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(request, timeout, end)
                    .ConfigureAwait(false);
                return MostSevereProblem(
                    connection,
                    response.Body.ResultsByTopicV3AndBelow.SelectMany(
                        static t => t.ResultsByPartition,
                        static (t, p) => (new TopicPartition(t.Name, p.PartitionIndex), p.PartitionErrorCode)
                    )
                );
            },
            end
        );
    }

    /// <summary>
    /// Sends offsets to the group coordinator, which keeps them pending until the transaction ends and rejects stale
    /// members (KIP-447).
    /// </summary>
    internal async Task CommitOffsetsAsync(
        TransactionWork work,
        GroupOffsets group,
        IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets,
        CancellationToken ct
    )
    {
        var retryDeadline = NewDeadline($"Adding offsets of group {group.GroupId} to a transaction of {Id}");
        if (group.ClusterId is { } theirs && client.ClusterId is { } ours && theirs != ours)
            throw new InvalidOperationException(
                $"Group {group.GroupId} reads from cluster {theirs}, and {Id} writes to {ours}. A transaction cannot span clusters."
            );
        if (!work.Identity.IsV2)
            await AddGroupAsync(work, group.GroupId, retryDeadline, ct).ConfigureAwait(false);
        await RetryAsync(
                retryDeadline,
                group.Coordinator,
                work,
                async (connection, timeout) =>
                {
                    if (group.RequestFor(offsets) is not { } request)
                        return BatchClaims.PartitionLost;
                    (request.TransactionalId, request.ProducerId, request.ProducerEpoch) = (
                        Id,
                        work.Identity.Id,
                        work.Identity.Epoch
                    );
                    using var response = await connection
                        .CallAsync<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
                            request,
                            timeout,
                            ct,
                            versionMax: work.Identity.VersionMax(ApiKey.TxnOffsetCommit)
                        )
                        .ConfigureAwait(false);
                    var problem = MostSevereProblem(
                        connection,
                        response.Body.Topics.SelectMany(
                            static t => t.Partitions,
                            static (t, p) => (new TopicPartition(t.Name, p.PartitionIndex), p.ErrorCode)
                        )
                    );
                    if (problem.Code != ErrorCode.None)
                        return problem.Code == ErrorCode.UnknownMemberId ? BatchClaims.PartitionLost : problem;

                    // TxnOffsetCommit has no topic ids, so a recreated topic may have got the deleted topic's offsets.
                    // If the ids still match now, a later deletion removes these offsets too.
                    var partitions = offsets.Select(static o => o.Partition);
                    var areCurrent = await TopicIdLookup
                        .AreCurrentAsync(connection, partitions, timeout, ct)
                        .ConfigureAwait(false);
                    return areCurrent ? problem : BatchClaims.PartitionLost;
                },
                ct
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Commits or aborts. Retries until the producer is disposed, because the producer cannot proceed without the
    /// result.
    /// </summary>
    /// <param name="identity">The transaction's producer id and epoch.</param>
    /// <param name="commits">False to abort.</param>
    /// <param name="onUnknownOutcome">Called after each attempt with an unknown outcome.</param>
    /// <returns>The producer id and epoch for the next transaction.</returns>
    internal async Task<ProducerIdentity> EndAsync(
        ProducerIdentity identity,
        bool commits,
        Action? onUnknownOutcome = null
    )
    {
        var request = new EndTxnRequest
        {
            TransactionalId = Id,
            ProducerId = identity.Id,
            ProducerEpoch = identity.Epoch,
            Committed = commits,
        };
        var retryDeadline = new RetryDeadline(
            $"{(commits ? "Committing" : "Aborting")} a transaction of {Id}",
            TimeSpan.MaxValue,
            client.Options
        );
        var next = identity;
        await RetryAsync(
                retryDeadline,
                _coordinator,
                work: null,
                async (connection, timeout) =>
                {
                    Problem? problem = null;
                    try
                    {
                        using var response = await connection
                            .CallAsync<EndTxnRequest, EndTxnResponse>(
                                request,
                                timeout,
                                end,
                                versionMax: identity.VersionMax(ApiKey.EndTxn)
                            )
                            .ConfigureAwait(false);
                        var body = response.Body;
                        next =
                            body.ProducerId < 0
                                ? identity
                                : identity with
                                {
                                    Id = body.ProducerId,
                                    Epoch = body.ProducerEpoch,
                                };
                        return problem = new Problem(body.ErrorCode);
                    }
                    finally
                    {
                        // A retriable error is ambiguous too: a coordinator that steps down may have logged the
                        // decision for its successor.
                        if (problem is null or { MayBeTransient: true })
                            onUnknownOutcome?.Invoke();
                    }
                },
                end
            )
            .ConfigureAwait(false);
        return next;
    }

    private Task AddGroupAsync(TransactionWork work, string groupId, RetryDeadline retryDeadline, CancellationToken ct)
    {
        var request = new AddOffsetsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = work.Identity.Id,
            ProducerEpoch = work.Identity.Epoch,
            GroupId = groupId,
        };
        return RetryAsync(
            retryDeadline,
            _coordinator,
            work,
            async (connection, timeout) =>
            {
                using var response = await connection
                    .CallAsync<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(request, timeout, ct)
                    .ConfigureAwait(false);
                return new Problem(response.Body.ErrorCode);
            },
            ct
        );
    }

    private RetryDeadline NewDeadline(string operation) => new(operation, client.Options.CallTimeout, client.Options);

    /// <summary>
    /// Returns the error of the partition at fault. The other partitions only report OPERATION_NOT_ATTEMPTED.
    /// </summary>
    private static Problem MostSevereProblem(
        BrokerConnection connection,
        IEnumerable<(TopicPartition Partition, ErrorCode Code)> results
    ) =>
        results
            .Where(static r => r.Code != ErrorCode.None)
            .OrderBy(static r => (r.Code == ErrorCode.OperationNotAttempted, r.Code.IsRetriable()))
            .Select(r => Problem.At(r.Partition, r.Code, connection.Address.ToString()))
            .FirstOrDefault()
        ?? new Problem(ErrorCode.None);

    /// <summary>Retries until success, a non-retriable error, the deadline, or a failure of the transaction.</summary>
    private async Task RetryAsync(
        RetryDeadline retryDeadline,
        Coordinator coordinator,
        TransactionWork? work,
        Func<BrokerConnection, TimeSpan, Task<Problem>> attempt,
        CancellationToken ct
    )
    {
        while (true)
        {
            if (work?.Failure is { } failure)
                throw failure.Copy();
            Problem problem;
            try
            {
                var connection = await coordinator
                    .ConnectAsync(_calls, _timeout, retryDeadline, ct)
                    .ConfigureAwait(false);
                problem = await attempt(connection, retryDeadline.Limit(_timeout)).ConfigureAwait(false);
                _lastProblem = null;
                if (problem.Code == ErrorCode.None)
                    return;
                problem = problem with { Where = connection.Address.ToString() };
                coordinator.InvalidateOnError(problem.Code);
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
                if (e.MayHaveArrived)
                    _hasUnconfirmedRequests = true;
                coordinator.Invalidate();
            }

            if (!problem.MayBeTransient && !GroupOffsets.IsRebalanceError(problem.Code))
                throw retryDeadline.Failure(problem);
            _lastProblem = problem;
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }
}
