using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// Sends requests to partition leaders. A request fails early if the broker is unresponsive and another broker has
/// become leader.
/// </summary>
internal sealed class LeaderCalls(
    RaftLogClientOptions options,
    ClusterMetadata metadata,
    ConnectionSet connections,
    ReadReplicas? readReplicas = null
)
{
    /// <summary>Sends a request to a leader, without retries.</summary>
    /// <param name="leader">The last known leader of the partitions.</param>
    /// <param name="partitions">The partitions in the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="waitMax">The time for which the request allows the broker to delay its response.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="retryDeadline">The retry deadline of the enclosing call; null for none.</param>
    /// <param name="versionMax">See <see cref="PendingCall.VersionMax"/>.</param>
    /// <exception cref="CallFailedException">The broker did not respond.</exception>
    internal async Task<PooledResponse<TResponse>> RequestAsync<TRequest, TResponse>(
        BrokerAddress leader,
        IEnumerable<TopicPartition> partitions,
        TRequest request,
        TimeSpan waitMax,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null,
        short versionMax = short.MaxValue
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var leaderDetector = new LeaderChangeDetector(metadata, leader, partitions, waitMax)
        {
            ReadReplicas = readReplicas,
        };
        var connection = await ConnectAsync(leader, leaderDetector, retryDeadline, ct).ConfigureAwait(false);
        var timeout = options.RequestTimeout + waitMax;
        return await connection
            .CallAsync<TRequest, TResponse>(
                request,
                retryDeadline?.Limit(timeout) ?? timeout,
                ct,
                leaderDetector,
                versionMax
            )
            .ConfigureAwait(false);
    }

    /// <summary>Queries the leaders of a topic's partitions, retrying until each partition has a result.</summary>
    /// <param name="operation">See <see cref="RetryDeadline"/>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="partitions">The partition numbers.</param>
    /// <param name="send">
    /// Queries one leader, adds its results to the dictionary, and returns the error of a failed partition, if any.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">A partition timed out, or failed with a non-retriable error.</exception>
    internal async Task<Dictionary<int, TResult>> RequestEachAsync<TResult>(
        string operation,
        string topic,
        IReadOnlyCollection<int> partitions,
        Func<
            BrokerAddress,
            IReadOnlyCollection<TopicPartition>,
            Dictionary<int, TResult>,
            RetryDeadline,
            Task<Problem?>
        > send,
        CancellationToken ct
    )
    {
        var results = new Dictionary<int, TResult>();
        var retryDeadline = new RetryDeadline(operation, options.CallTimeout, options);
        while (true)
        {
            Problem? problem = null;
            var missing = partitions.Where(p => !results.ContainsKey(p)).Select(p => new TopicPartition(topic, p));
            foreach (var group in metadata.View.ByLeader(missing, static p => p))
            {
                if (group.Key is not { } leader)
                    continue;
                try
                {
                    problem = Problem.OfPartitions(
                        problem,
                        await send(leader, [.. group], results, retryDeadline).ConfigureAwait(false)
                    );
                }
                catch (CallFailedException e)
                {
                    problem = Problem.OfPartitions(problem, e.Problem);
                    if (!retryDeadline.HasTime)
                        break;
                }
            }

            if (results.Count == partitions.Count)
                return results;
            problem ??= new Problem(ErrorCode.LeaderNotAvailable);
            if (!problem.MayBeTransient)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
            await metadata
                .RefreshAsync()
                .WaitAsync(retryDeadline.Limit(options.RequestTimeout), options.TimeProvider, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private async Task<BrokerConnection> ConnectAsync(
        BrokerAddress leader,
        LeaderChangeDetector leaderDetector,
        RetryDeadline? retryDeadline,
        CancellationToken ct
    )
    {
        var opening = connections.GetAsync(leader, ct);
        while (!opening.IsCompleted)
        {
            try
            {
                return await opening
                    .WaitAsync(LeaderChangeDetector.Interval, options.TimeProvider, ct)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException e)
            {
                var hasLeaderChanged = leaderDetector.HasLeaderChanged();
                if (!hasLeaderChanged && retryDeadline is not { HasTime: false })
                    continue;
                var detail =
                    $"{connections.DescribeOpening(leader)}{(hasLeaderChanged ? ", and the leader has changed" : "")}.";
                var problem = new Problem(ErrorCode.NetworkException, leader.ToString(), detail, e);
                throw new CallFailedException(problem, mayHaveArrived: false);
            }
        }

        return await opening.ConfigureAwait(false);
    }
}
