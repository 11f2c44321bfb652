using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// The client's metadata cache. Reads are lock-free. Refreshed periodically and after leader errors. Thread-safe.
/// </summary>
internal sealed class ClusterMetadata(RaftLogClientOptions options, BrokerProbes probes)
{
    /// <summary>
    /// The grace period before a topic reported as unknown counts as missing. Exceeds the expected metadata lag of a
    /// broker.
    /// </summary>
    internal static readonly TimeSpan MissingMax = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<Lookup, Task<TopicView>> _lookups = [];
    private volatile ClusterView _view = ClusterView.Empty;
    private Task _refresh = Task.CompletedTask;
    private long _refreshedAt = options.TimeProvider.GetTimestamp();

    internal ClusterView View => _view;

    internal bool TryGetTopic(string name, [NotNullWhen(true)] out TopicView? topic)
    {
        RefreshIfStale();
        return _view.Topics.TryGetValue(name, out topic) && !IsMissingFor(topic, MissingMax);
    }

    /// <summary>Returns a topic, requesting its metadata if it is not cached.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="mayCreate">True to allow the broker to auto-create the topic.</param>
    /// <param name="ct">Cancels the wait, but not the lookup.</param>
    /// <param name="limit">An optional time limit below the call timeout.</param>
    /// <exception cref="RaftLogException">
    /// The topic stayed unknown until the timeout, or for a few seconds if auto-creation was allowed.
    /// </exception>
    internal ValueTask<TopicView> GetTopicAsync(
        string name,
        bool mayCreate,
        CancellationToken ct,
        TimeSpan? limit = null
    ) =>
        TryGetTopic(name, out var known)
            ? ValueTask.FromResult(known)
            : FindAsync(
                new Lookup(
                    name,
                    mayCreate,
                    WaitsForCreation: !mayCreate,
                    options.WithinCall(limit ?? options.CallTimeout)
                ),
                ct
            );

    /// <summary>Starts a lookup, or joins an identical lookup in progress.</summary>
    private ValueTask<TopicView> FindAsync(Lookup key, CancellationToken ct)
    {
        lock (_gate)
        {
            // Do not reuse a completed lookup that awaits removal: its failure applies only to earlier callers.
            if (!_lookups.TryGetValue(key, out var lookup) || lookup.IsCompleted)
            {
                lookup = LookUpAsync(key);
                if (!lookup.IsCompleted)
                    _lookups[key] = lookup;
                _ = lookup.ContinueWith(
                    ended =>
                    {
                        lock (_gate)
                        {
                            if (_lookups.GetValueOrDefault(key) == ended)
                                _lookups.Remove(key);
                        }
                    },
                    CancellationToken.None,
                    TaskContinuationOptions.None,
                    TaskScheduler.Default
                );
            }

            return JoinAsync(lookup, ct);
        }
    }

    /// <summary>
    /// Like <see cref="GetTopicAsync"/>, but queries a broker even if the topic is cached. Another client may have
    /// expanded or recreated it.
    /// </summary>
    /// <inheritdoc cref="GetTopicAsync"/>
    /// <exception cref="RaftLogException">
    /// The topic stayed unknown for a few seconds, or no broker responded within the call timeout.
    /// </exception>
    internal async ValueTask<TopicView> GetCurrentTopicAsync(
        string name,
        bool mayCreate,
        CancellationToken ct,
        TimeSpan? limit = null
    )
    {
        var lookup = new Lookup(
            name,
            mayCreate,
            WaitsForCreation: false,
            options.WithinCall(limit ?? options.CallTimeout)
        );
        var retryDeadline = new RetryDeadline($"Looking up topic {name}", lookup.Limit, options);
        while (TryGetTopic(name, out _))
        {
            Problem problem;
            try
            {
                var (_, code) = await RequestTopicAsync(name, mayCreate, ct, retryDeadline).ConfigureAwait(false);
                problem = new Problem(code);
                if (code is ErrorCode.None or ErrorCode.UnknownTopicOrPartition || !problem.IsRetriable)
                    break;
            }
            catch (CallFailedException e)
            {
                problem = e.Problem;
            }

            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }

        return TryGetTopic(name, out var topic) && topic.MissingSince is null
            ? topic
            : await FindAsync(lookup, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Queries the brokers in turn for a partition that the cached topic lacks, because some brokers' metadata may lag.
    /// </summary>
    /// <returns>The topic, which still lacks the partition if no broker knows it.</returns>
    /// <exception cref="RaftLogException">A broker returned a fatal error, or errors until the time limit.</exception>
    internal async ValueTask<TopicView> FindPartitionAsync(
        string name,
        int partition,
        TimeSpan limit,
        CancellationToken ct
    )
    {
        var retryDeadline = new RetryDeadline($"Looking up topic {name}", options.WithinCall(limit), options);
        while (true)
        {
            var topic = await GetCurrentTopicAsync(name, mayCreate: true, ct, retryDeadline.Limit(limit))
                .ConfigureAwait(false);
            if (partition < topic.Partitions.Length)
                return topic;
            Problem? problem = null;
            await probes
                .RequestUntilAsync<MetadataRequest, MetadataResponse>(
                    _view,
                    () => RequestFor([name], mayCreate: false),
                    response =>
                    {
                        Apply(response);
                        if (response.Topics is [{ ErrorCode: not ErrorCode.None and var code }])
                            problem = new Problem(code);
                        topic = _view.Topics.GetValueOrDefault(name) ?? topic;
                        return partition < topic.Partitions.Length;
                    }
                )
                .WaitAsync(ct)
                .ConfigureAwait(false);
            if (partition < topic.Partitions.Length || problem is null)
                return topic;

            // An error response lists no partitions, so it does not show that the partition is missing.
            if (!problem.IsRetriable)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates the error for an unknown topic. The protocol's default message misleadingly suggests a request to the
    /// wrong broker.
    /// </summary>
    internal static Problem NoSuchTopic(string name) =>
        new(ErrorCode.UnknownTopicOrPartition, Detail: $"Topic {name} does not exist.");

    /// <summary>Resumes each waiter on the thread pool, because one waiter may block on another.</summary>
    private static async ValueTask<TopicView> JoinAsync(Task<TopicView> lookup, CancellationToken ct) =>
        await lookup.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    /// <summary>Refreshes all cached topics. Concurrent callers share one refresh. Never fails.</summary>
    internal Task RefreshAsync()
    {
        lock (_gate)
        {
            if (_refresh.IsCompleted)
                _refresh = RequestAllTopicsAsync();
            return _refresh;
        }
    }

    /// <summary>Requests metadata from any broker and updates the cache.</summary>
    /// <exception cref="CallFailedException">No broker responds.</exception>
    internal async Task<MetadataResponse> RequestAsync(
        IEnumerable<string> topics,
        bool mayCreate,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null,
        TimeSpan lastTimeout = default
    )
    {
        using var response = await probes
            .RequestAnyAsync<MetadataRequest, MetadataResponse>(
                _view,
                RequestFor(topics, mayCreate),
                ct,
                retryDeadline,
                lastTimeout
            )
            .ConfigureAwait(false);
        Apply(response.Body);
        return response.Body;
    }

    /// <summary>Requests one topic's metadata from any broker.</summary>
    /// <returns>
    /// The topic, or null if the broker's metadata for it is missing or incomplete, and the error code.
    /// </returns>
    /// <exception cref="CallFailedException">No broker responds.</exception>
    internal async Task<(TopicView? Topic, ErrorCode Code)> RequestTopicAsync(
        string name,
        bool mayCreate,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null
    )
    {
        var response = await RequestAsync([name], mayCreate, ct, retryDeadline).ConfigureAwait(false);
        var code = response.Topics.Find(t => t.Name == name)?.ErrorCode ?? ErrorCode.UnknownTopicOrPartition;
        return (code == ErrorCode.None ? _view.Topics.GetValueOrDefault(name) : null, code);
    }

    internal static MetadataRequest RequestFor(IEnumerable<string> topics, bool mayCreate) =>
        new()
        {
            AllowAutoTopicCreation = mayCreate,
            Topics = [.. topics.Select(static t => new MetadataRequest.Topic { Name = t })],
        };

    private void Apply(MetadataResponse response)
    {
        lock (_gate)
            _view = _view.With(response, options.TimeProvider.GetTimestamp());
    }

    private async Task<TopicView> LookUpAsync(Lookup lookup)
    {
        var (name, mayCreate, waitsForCreation, limit) = lookup;
        var operation = $"Looking up topic {name}";
        var retryDeadline = new RetryDeadline(operation, limit, options);
        RetryDeadline? propagationDeadline = null;
        while (true)
        {
            Problem problem;
            try
            {
                var (found, code) = await RequestTopicAsync(name, mayCreate, CancellationToken.None, retryDeadline)
                    .ConfigureAwait(false);
                if (found is not null)
                    return found;
                problem = code is ErrorCode.None or ErrorCode.UnknownTopicOrPartition
                    ? NoSuchTopic(name)
                    : new Problem(code);
                if (!problem.IsRetriable)
                    throw retryDeadline.Failure(problem);

                // One response does not prove that the topic is missing: the broker may not have seen the topic's
                // creation yet. Each attempt picks a broker at random.
                if (!waitsForCreation && problem.Code == ErrorCode.UnknownTopicOrPartition)
                {
                    propagationDeadline ??= new RetryDeadline(operation, MissingMax, options);
                    if (!propagationDeadline.HasTime)
                        throw retryDeadline.Failure(problem);
                }
            }
            catch (CallFailedException e)
            {
                // Restart the grace period, because a new topic cannot propagate while the brokers are down.
                (problem, propagationDeadline) = (e.Problem, null);
            }

            await retryDeadline.BackOffAsync(problem, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Queries the brokers in turn until each topic has been found.</summary>
    private async Task RequestAllTopicsAsync()
    {
        Volatile.Write(ref _refreshedAt, options.TimeProvider.GetTimestamp());
        EvictMissing();
        string[] topics = [.. _view.Topics.Keys];
        try
        {
            // If no broker responds, the cached metadata stays stale. A caller that needs newer metadata requests
            // another refresh after a backoff.
            await probes
                .RequestUntilAsync<MetadataRequest, MetadataResponse>(
                    _view,
                    () => RequestFor(topics, mayCreate: false),
                    response =>
                    {
                        Apply(response);
                        // The topic names are not null: the request asked for the topics by name.
                        topics =
                        [
                            .. response
                                .Topics.Where(static t => t.ErrorCode == ErrorCode.UnknownTopicOrPartition)
                                .Select(static t => t.Name!),
                        ];
                        return topics.Length == 0;
                    }
                )
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException)
        {
            // The client was disposed.
        }
    }

    /// <summary>
    /// Evicts topics that have been missing for MetadataAgeMax. Until then, refreshes can still detect a recreated
    /// topic.
    /// </summary>
    private void EvictMissing()
    {
        lock (_gate)
        {
            var missing = _view
                .Topics.Values.Where(t => IsMissingFor(t, options.MetadataAgeMax))
                .Select(static t => t.Name)
                .ToList();
            if (missing.Count > 0)
                _view = _view with { Topics = _view.Topics.RemoveRange(missing) };
        }
    }

    private bool IsMissingFor(TopicView topic, TimeSpan time) =>
        topic.MissingSince is { } since && options.TimeProvider.GetElapsedTime(since) > time;

    private void RefreshIfStale()
    {
        if (options.TimeProvider.GetElapsedTime(Volatile.Read(ref _refreshedAt)) > options.MetadataAgeMax)
            _ = RefreshAsync();
    }

    /// <summary>The parameters of a topic metadata lookup.</summary>
    /// <param name="Name">The topic.</param>
    /// <param name="MayCreate">True to let a broker create the topic.</param>
    /// <param name="WaitsForCreation">
    /// True to wait for a missing topic until the limit, and not only for <see cref="MissingMax"/>.
    /// </param>
    /// <param name="Limit">How long the search may take.</param>
    private readonly record struct Lookup(string Name, bool MayCreate, bool WaitsForCreation, TimeSpan Limit);
}
