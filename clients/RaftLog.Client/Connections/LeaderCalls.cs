using RaftLog.Client.Metadata;

namespace RaftLog.Client.Connections;

/// <summary>Requests that only the leader of some partitions answers. They end early when it is silent and another broker leads.</summary>
internal sealed class LeaderCalls(RaftLogClientOptions options, ClusterMetadata metadata, ConnectionSet connections)
{
    /// <summary>Asks a leader once.</summary>
    /// <param name="leader">Who led the partitions a moment ago.</param>
    /// <param name="partitions">What the request is about.</param>
    /// <param name="request">The request.</param>
    /// <param name="waitMax">How long the broker is asked to wait before it answers.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <param name="patience">How long the call that this belongs to is tried; null when it has no end.</param>
    /// <param name="versionMax">See <see cref="PendingCall.VersionMax"/>.</param>
    /// <exception cref="CallFailedException">It did not answer.</exception>
    internal async Task<Answer<TResponse>> AskAsync<TRequest, TResponse>(
        BrokerAddress leader,
        IEnumerable<TopicPartition> partitions,
        TRequest request,
        TimeSpan waitMax,
        CancellationToken ct,
        Patience? patience = null,
        short versionMax = short.MaxValue)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var watch = new LeaderWatch(metadata, leader, partitions, waitMax);
        var connection = await ConnectAsync(leader, watch, patience, ct).ConfigureAwait(false);
        var timeout = options.RequestTimeout + waitMax;
        return await connection.CallAsync<TRequest, TResponse>(request, patience?.Limit(timeout) ?? timeout, ct, watch, versionMax).ConfigureAwait(false);
    }

    /// <summary>Asks the leaders of a topic's partitions until each partition has its result.</summary>
    /// <param name="what">See <see cref="Patience"/>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="partitions">Their numbers.</param>
    /// <param name="ask">Asks one leader for its partitions, adds their results to the others, and returns the problem with one that has none.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">A partition had no result for as long as a call is tried, or cannot have one.</exception>
    internal async Task<Dictionary<int, TResult>> AskEachAsync<TResult>(
        string what,
        string topic,
        IReadOnlyCollection<int> partitions,
        Func<BrokerAddress, IReadOnlyCollection<TopicPartition>, Dictionary<int, TResult>, Patience, Task<Problem?>> ask,
        CancellationToken ct)
    {
        var results = new Dictionary<int, TResult>();
        var patience = new Patience(what, options.CallTimeout, options);
        while (true)
        {
            Problem? problem = null;
            var missing = partitions.Where(p => !results.ContainsKey(p)).Select(p => new TopicPartition(topic, p));
            foreach (var group in metadata.View.ByLeader(missing, static p => p))
            {
                if (group.Key is not { } leader) continue;
                try
                {
                    problem = Problem.OfPartitions(problem, await ask(leader, [.. group], results, patience).ConfigureAwait(false));
                }
                catch (CallFailedException e)
                {
                    problem = Problem.OfPartitions(problem, e.Problem);
                    if (!patience.HasTime) break;
                }
            }

            if (results.Count == partitions.Count) return results;
            problem ??= new Problem(ErrorCode.LeaderNotAvailable);
            if (!problem.MayPass) throw patience.Failure(problem);
            await patience.PauseAsync(problem, ct).ConfigureAwait(false);
            await metadata.RenewAsync().WaitAsync(patience.Limit(options.RequestTimeout), options.TimeProvider, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private async Task<BrokerConnection> ConnectAsync(BrokerAddress leader, LeaderWatch watch, Patience? patience, CancellationToken ct)
    {
        var opening = connections.GetAsync(leader, ct);
        while (!opening.IsCompleted)
        {
            try
            {
                return await opening.WaitAsync(LeaderWatch.Interval, options.TimeProvider, ct).ConfigureAwait(false);
            }
            catch (TimeoutException e)
            {
                var hasSuccessor = watch.HasSuccessor();
                if (!hasSuccessor && patience is not { HasTime: false }) continue;
                var detail = $"{connections.DescribeOpening(leader)}{(hasSuccessor ? ", and another broker leads" : "")}.";
                var problem = new Problem(ErrorCode.NetworkException, leader.ToString(), detail, e);
                throw new CallFailedException(problem, mayHaveArrived: false);
            }
        }

        return await opening.ConfigureAwait(false);
    }
}
