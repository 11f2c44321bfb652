using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Admin;

/// <summary>Routes admin requests to the responsible broker and retries them.</summary>
internal sealed class AdminCalls(ClientCore client)
{
    /// <summary>The timeout sent to the broker in requests.</summary>
    internal int TimeoutMs { get; } =
        RaftLogClientOptions.BrokerTimeoutMs(
            client.Options.RequestTimeout < client.Options.CallTimeout
                ? client.Options.RequestTimeout
                : client.Options.CallTimeout
        );

    internal static Problem? ProblemOf(ErrorCode code, string? message = null, string? remedy = null) =>
        code == ErrorCode.None ? null : new Problem(code, null, message, Remedy: remedy);

    /// <summary>Returns the first error in the results, or null.</summary>
    internal static Problem? FirstProblem(IEnumerable<(ErrorCode Code, string? Message)> results) =>
        results.Select(static r => ProblemOf(r.Code, r.Message)).FirstOrDefault(static p => p is not null);

    /// <summary>Returns the first partition error in the results, or null.</summary>
    internal static Problem? FirstProblem(
        IEnumerable<(string Topic, int Partition, ErrorCode Code, string? Message)> results,
        Func<ErrorCode, string?>? remedyFor = null
    )
    {
        var (topic, partition, code, message) = results.FirstOrDefault(static r => r.Code != ErrorCode.None);
        return code == ErrorCode.None
            ? null
            : ProblemOf(
                code,
                $"Partition {topic}-{partition}: {message ?? code.DefaultMessage()}",
                remedyFor?.Invoke(code)
            );
    }

    /// <summary>
    /// Converts Unix milliseconds, or returns null if out of range. Brokers send -1 for unknown, and producers can set
    /// any timestamp.
    /// </summary>
    internal static DateTimeOffset? TimeOf(long ms) =>
        ms < 0 || ms > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? null
            : DateTimeOffset.FromUnixTimeMilliseconds(ms);

    internal RetryDeadline NewDeadline(string operation) => new(operation, client.Options.CallTimeout, client.Options);

    /// <summary>Sends a request to any broker.</summary>
    /// <param name="retryDeadline">The retry deadline.</param>
    /// <param name="request">The request.</param>
    /// <param name="findProblem">
    /// Returns a response's error, or null. Its second argument is true if an earlier attempt may have taken effect.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    internal async Task RequestAnyAsync<TRequest, TResponse>(
        RetryDeadline retryDeadline,
        TRequest request,
        Func<TResponse, bool, Problem?> findProblem,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var mayHaveSucceeded = false;
        while (true)
        {
            Problem? problem = null;
            foreach (var broker in client.Calls.Candidates(client.Metadata.View))
            {
                try
                {
                    using var response = await client
                        .Calls.RequestAsync<TRequest, TResponse>(
                            broker,
                            request,
                            client.Options.RequestTimeout,
                            ct,
                            retryDeadline
                        )
                        .ConfigureAwait(false);
                    problem = findProblem(response.Body, mayHaveSucceeded);
                    if (problem is null)
                        return;
                    mayHaveSucceeded |= problem.Code == ErrorCode.RequestTimedOut;
                    break;
                }
                catch (CallFailedException e)
                {
                    problem = Problem.OfBrokers(problem, e.Problem);
                    mayHaveSucceeded |= e.MayHaveArrived;
                    if (!retryDeadline.HasTime)
                        break;
                }
            }

            // An unknown-topic error is normally retriable, because the topic may be about to appear. Admin calls fail
            // immediately instead.
            Invariant.Check(problem is not null);
            if (!problem.IsRetriable || problem.Code == ErrorCode.UnknownTopicOrPartition)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns a successful response from any broker. The response must have no bytes fields, because its frame is
    /// already released.
    /// </summary>
    internal async Task<TResponse> ReadAnyAsync<TRequest, TResponse>(
        RetryDeadline retryDeadline,
        TRequest request,
        Func<TResponse, Problem?> findProblem,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        TResponse? last = null;
        await RequestAnyAsync<TRequest, TResponse>(
                retryDeadline,
                request,
                (response, _) => findProblem(last = response),
                ct
            )
            .ConfigureAwait(false);
        return last!; // The result is not null: the successful attempt has set it.
    }

    /// <summary>Like <see cref="ReadAnyAsync"/>, for a specific broker.</summary>
    internal async Task<TResponse> ReadBrokerAsync<TRequest, TResponse>(
        string operation,
        int broker,
        TRequest request,
        Func<TResponse, Problem?> findProblem,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var retryDeadline = NewDeadline(operation);
        for (var isFirst = true; ; isFirst = false)
        {
            Problem? problem;
            try
            {
                if (!isFirst || !client.Metadata.View.Brokers.ContainsKey(broker))
                    await client.Metadata.RequestAsync([], mayCreate: false, ct, retryDeadline).ConfigureAwait(false);
                if (!client.Metadata.View.Brokers.TryGetValue(broker, out var address))
                {
                    // A broker that has just joined takes a moment to appear in other brokers' metadata.
                    problem = new Problem(
                        ErrorCode.BrokerNotAvailable,
                        Detail: $"The cluster has no running broker {broker}."
                    );
                    if (retryDeadline.Elapsed > client.Calls.ProbeTimeout)
                        throw retryDeadline.Failure(problem);
                }
                else
                {
                    using var response = await client
                        .Calls.RequestAsync<TRequest, TResponse>(
                            address,
                            request,
                            client.Options.RequestTimeout,
                            ct,
                            retryDeadline
                        )
                        .ConfigureAwait(false);
                    problem = findProblem(response.Body);
                    if (problem is null)
                        return response.Body;
                    if (!problem.IsRetriable)
                        throw retryDeadline.Failure(problem with { Where = address.ToString() });
                }
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
                if (!problem.IsRetriable)
                    throw retryDeadline.Failure(problem);
            }

            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a request to a group or transaction coordinator.</summary>
    /// <inheritdoc cref="RequestAnyAsync"/>
    internal async Task RequestCoordinatorAsync<TRequest, TResponse>(
        RetryDeadline retryDeadline,
        Coordinator coordinator,
        TRequest request,
        Func<TResponse, bool, Problem?> findProblem,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var mayHaveSucceeded = false;
        while (true)
        {
            Problem? problem;
            try
            {
                using var response = await coordinator
                    .RequestAsync<TRequest, TResponse>(
                        client.Calls,
                        request,
                        client.Options.RequestTimeout,
                        ct,
                        retryDeadline
                    )
                    .ConfigureAwait(false);
                problem = findProblem(response.Body, mayHaveSucceeded);
                if (problem is null)
                    return;
                coordinator.InvalidateOnError(problem.Code);
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
                mayHaveSucceeded |= e.MayHaveArrived;
            }

            if (!problem.IsRetriable || problem.Code == ErrorCode.UnknownTopicOrPartition)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Like <see cref="ReadAnyAsync"/>, for a group or transaction coordinator.</summary>
    internal async Task<TResponse> ReadCoordinatorAsync<TRequest, TResponse>(
        RetryDeadline retryDeadline,
        Coordinator coordinator,
        TRequest request,
        Func<TResponse, Problem?> findProblem,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        TResponse? last = null;
        await RequestCoordinatorAsync<TRequest, TResponse>(
                retryDeadline,
                coordinator,
                request,
                (response, _) => findProblem(last = response),
                ct
            )
            .ConfigureAwait(false);
        return last!; // The result is not null: the successful attempt has set it.
    }

    /// <summary>Lists the groups or transactions of every broker, sorted by id.</summary>
    internal async Task<List<TRow>> ListAsync<TRequest, TResponse, TRow>(
        RetryDeadline retryDeadline,
        TRequest request,
        Func<TResponse, (ErrorCode Code, IEnumerable<TRow> Rows)> read,
        Func<TRow, string> idOf,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        while (true)
        {
            var found = new List<TRow>();
            Problem? problem = null;
            try
            {
                await client.Metadata.RequestAsync([], mayCreate: false, ct, retryDeadline).ConfigureAwait(false);
                foreach (var broker in client.Metadata.View.Brokers.Values)
                {
                    using var response = await client
                        .Calls.RequestAsync<TRequest, TResponse>(
                            broker,
                            request,
                            client.Options.RequestTimeout,
                            ct,
                            retryDeadline
                        )
                        .ConfigureAwait(false);
                    var (code, rows) = read(response.Body);
                    problem ??= ProblemOf(code);
                    found.AddRange(rows);
                }
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
            }

            // Deduplicate, because a coordinator may move to another broker between two responses.
            if (problem is null)
                return [.. found.DistinctBy(idOf).OrderBy(idOf, StringComparer.Ordinal)];
            if (!problem.IsRetriable)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }
}
