using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.Observability;
using RaftLog.Server.SchemaRegistry.Resources;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>
/// Executes registry requests on the leader of <c>__raftlog_schemas</c>, and retries through a failover. Every broker
/// has this service, because any broker can become that leader. It does no work until the first request. Thread-safe.
/// </summary>
internal sealed class RegistryService(
    CoordinatorServices services,
    IPeerCalls peers,
    IAuthorizer authorizer,
    AuditTrail audit,
    SchemaRegistryMetrics metrics,
    TimeProvider time,
    long bytesMax
) : IDisposable
{
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>The time that a lookup waits for the leader before it uses an expired cache entry.</summary>
    private static readonly TimeSpan RevalidationTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Makes another broker clear its cache. It matches no route, and no client can send it.</summary>
    private static readonly RegistryRequest CacheInvalidation = new(HttpMethods.Delete, "cache", Sender: null);

    private readonly Leadership _leadership = new(services.Cluster, services.Partitions);
    private readonly SchemaWorkers _workers = new();
    private readonly Lock _lock = new();
    private volatile LookupCache _cache = new(services.Time);
    private volatile bool _isStopped;
    private SchemaCoordinator? _coordinator;

    internal SchemaRegistryMetrics Metrics => metrics;

    /// <summary>The item of <c>mirrorSources</c> that has a registry; null if there is none.</summary>
    internal string? SourceWithRegistry { get; init; }

    private string? FollowedSource =>
        services.Cluster.Image.Mirrors.GetValueOrDefault(SourceWithRegistry ?? "") is { IsStopped: false } mirror
            ? mirror.Source
            : null;

    private SchemaCoordinator Coordinator
    {
        get
        {
            lock (_lock)
                return _isStopped
                    ? throw Unavailable("The broker is stopping.")
                    : _coordinator ??= new(services, metrics, bytesMax);
        }
    }

    /// <summary>Returns the response to a request. Failures are responses too.</summary>
    internal async Task<RegistryResponse> SendAsync(RegistryRequest request, CancellationToken cancellationToken)
    {
        try
        {
            RegistryCall.CheckParameters(request);
        }
        catch (RegistryException e)
        {
            return RegistryResponse.Failed(e.Error, e.Message);
        }

        var (cache, started) = (_cache, time.GetTimestamp());
        var cached = cache.Find(request, new SubjectAccess(request.Sender, authorizer, audit));
        if (cached is { IsExpired: false, Response: var fresh })
            return fresh;
        var timeout = cached is null ? AttemptTimeout : RevalidationTimeout;
        while (true)
        {
            var response = await cache.UpdateAsync(request, () =>
                AttemptAsync(request, forwards: true, timeout, cancellationToken)
            );
            if (HasDeletedPermanently(request, response))
                await InvalidatePeerCachesAsync();
            if (cached is { Response: var expired } && IsRetriable(request, response))
            {
                metrics.CountStaleLookup();
                return expired;
            }

            if (!IsRetriable(request, response) || _isStopped || time.GetElapsedTime(started) > RetryTimeout)
                return response;
            await Task.Delay(RetryInterval, time, cancellationToken);
        }
    }

    /// <summary>Handles <see cref="PeerCallKind.SchemaRegistryRequest"/>.</summary>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancellationToken
    )
    {
        var request = JsonSerializer.Deserialize(bytes.Span, RegistryJson.Default.RegistryRequest)
            ?? throw new InvalidDataException("Empty schema registry request.");
        if (request.Sender is null && request.Target == CacheInvalidation.Target)
        {
            ClearCache();
            return default;
        }

        return JsonSerializer.SerializeToUtf8Bytes(
            await AttemptAsync(request, forwards: false, AttemptTimeout, cancellationToken),
            RegistryJson.Default.RegistryResponse
        );
    }

    public void Dispose()
    {
        lock (_lock)
            _isStopped = true;
        _coordinator?.Dispose();
    }

    /// <summary>
    /// Every request but a deletion is idempotent. Deleting "latest" twice would delete two versions.
    /// </summary>
    private static bool IsRetriable(RegistryRequest request, RegistryResponse response) =>
        response.Status == StatusCodes.Status503ServiceUnavailable
        || (
            response.Status == StatusCodes.Status500InternalServerError
            && !HttpMethods.IsDelete(request.Method)
            && response.Json.GetProperty("error_code").GetInt32() == (int)RegistryError.TimedOut
        );

    /// <summary>A timeout does not count: any client could otherwise empty the cache during an outage.</summary>
    private static bool HasDeletedPermanently(RegistryRequest request, RegistryResponse response) =>
        response.Status == StatusCodes.Status200OK && HttpMethods.IsDelete(request.Method) && request.Flag("permanent");

    private static RegistryException Unavailable(string message) => new(RegistryError.Unavailable, message);

    private async Task<RegistryResponse> AttemptAsync(
        RegistryRequest request,
        bool forwards,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var response = await RespondAsync(request, forwards, either.Token);
        if (HasDeletedPermanently(request, response))
            ClearCache();
        return response;
    }

    /// <summary>Replacing the cache also discards the results of the lookups that are still running.</summary>
    private void ClearCache() => _cache = new(services.Time);

    /// <summary>
    /// An import may reuse a deleted id, so an expired entry could return the wrong schema in a later outage. A broker
    /// that misses this call corrects its entry at the next lookup that reaches the leader.
    /// </summary>
    private async Task InvalidatePeerCachesAsync()
    {
        using var deadline = new CancellationTokenSource(RevalidationTimeout, time);
        try
        {
            await Task.WhenAll(
                from broker in services.Cluster.Image.Brokers.Values
                where broker.Id != services.Cluster.SelfId
                select CallAsync(broker.Id, CacheInvalidation, deadline.Token)
            );
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            // The deletion is committed, so an unreachable broker must not fail the request.
        }
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(NodeId to, RegistryRequest request, CancellationToken token) =>
        await peers.CallAsync(
            to,
            (byte)PeerCallKind.SchemaRegistryRequest,
            JsonSerializer.SerializeToUtf8Bytes(request, RegistryJson.Default.RegistryRequest),
            token
        );

    /// <summary>Runs one attempt on the thread pool. This is the request's exception boundary.</summary>
    private async Task<RegistryResponse> RespondAsync(RegistryRequest request, bool forwards, CancellationToken token)
    {
        try
        {
            return await Task.Run(() => ExecuteAsync(request, forwards, token), token).WaitAsync(token);
        }
        catch (RegistryException e)
        {
            return RegistryResponse.Failed(e.Error, e.Message);
        }
        catch (MetadataUnavailableException e)
        {
            return RegistryResponse.Failed(RegistryError.Unavailable, $"The controller is unavailable: {e.Message}");
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            return RegistryResponse.Failed(
                RegistryError.TimedOut,
                $"The leader of {TopicNames.Schemas} did not respond, and may have executed the request. Check the cluster's health."
            );
        }
        catch (Exception e)
        {
            RegistryLog.RequestFailed(services.Logger, request.Method, LoggedId.Of(request.Target), e);
            return RegistryResponse.Failed(
                RegistryError.InternalError,
                "The request failed because of a bug in RaftLog. See the broker log."
            );
        }
    }

    private async Task<RegistryResponse> ExecuteAsync(RegistryRequest request, bool forwards, CancellationToken token)
    {
        var (route, values) = RegistryRoutes.Match(request);
        var image = SchemaImage.Empty;
        if (await FindTopicAsync(creates: forwards && route.Action is not null, token) is { } topic)
        {
            var leader = _leadership.Of(services.Cluster.Image, topic.GroupOf(0)).Leader;
            if (forwards && !leader.IsNone && leader != services.Cluster.SelfId)
            {
                var bytes = await CallAsync(leader, request, token);
                return JsonSerializer.Deserialize(bytes.Span, RegistryJson.Default.RegistryResponse)
                    ?? throw new InvalidDataException("Empty schema registry response.");
            }

            image = await Coordinator.ReadAsync();
        }
        else if (!forwards)
        {
            // The sender knows the topic, so this broker has restarted and is still replaying the metadata.
            throw Unavailable($"The last leader of {TopicNames.Schemas} is starting. Retry the request.");
        }

        return await route.RunAsync(
            new RegistryCall(request, values, image)
            {
                Access = new SubjectAccess(request.Sender, authorizer, audit)
                {
                    Route = $"{route.Template}{(request.Flag("permanent") ? " permanently" : "")}",
                },
                Store = Coordinator,
                Workers = _workers,
                ClusterId = services.Cluster.ClusterId,
                History = SchemaDecisions.HistoryOf(services.Cluster.Image),
                SourceClusterId = FollowedSource is { } source
                    ? services.Cluster.Image.Mirrors.GetValueOrDefault(source)?.ClusterId
                    : null,
                TopicId = services.Cluster.Image.TopicsByName.GetValueOrDefault(TopicNames.Schemas)?.Id,
                RecentIds = new(services.Cluster, services.Time),
                NowMs = services.Now.UnixMs,
                FollowedSource = FollowedSource,
                HasMoved = subject =>
                    services.Cluster.Image.TryGetTopic(SubjectAccess.TopicOf(subject), out var own) && !own.IsMirrored,
                Token = token,
            }
        );
    }

    /// <summary>Returns null if the topic is confirmed not to exist. Only a change creates the topic.</summary>
    private async Task<TopicImage?> FindTopicAsync(bool creates, CancellationToken token)
    {
        var cluster = services.Cluster;
        if (!cluster.Image.TryGetTopic(TopicNames.Schemas, out _))
            await cluster.CallControllerAsync(PeerCallKind.ConfirmMetadata, default, token);

        if (cluster.Image.TryGetTopic(TopicNames.Schemas, out var topic) || !creates)
            return topic;
        var result = await cluster.CreateInternalTopicAsync(TopicNames.Schemas, token);
        return cluster.Image.TryGetTopic(TopicNames.Schemas, out topic)
            ? topic
            : throw Unavailable($"{TopicNames.Schemas} cannot be created yet: {result.Message}");
    }
}
