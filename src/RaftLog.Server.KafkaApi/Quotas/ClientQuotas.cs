using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>
/// Enforces the client quotas in the metadata. A request that exceeds a quota is still served; the client is then muted
/// until its rate is back within the quota (KIP-219). Nothing is counted if no quotas are set. Thread-safe.
/// </summary>
/// <remarks>
/// As in Kafka, each broker counts separately, and the controller counts topic mutations. Divergences from Kafka:
/// clients without a client id get the default client-id quotas.
/// </remarks>
internal sealed class ClientQuotas(TimeProvider time, IRequestMetrics metrics)
{
    /// <summary>
    /// The maximum throttle time for the request-time quota, because one request's cost does not predict the next.
    /// </summary>
    private static readonly TimeSpan RequestThrottleTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The maximum throttle time of a ShareFetch, half of the shortest lock duration. A muted member can neither
    /// acknowledge nor renew. The quota still holds, because its fetches return no records until the debt is paid.
    /// </summary>
    private static readonly TimeSpan ShareThrottleTimeMax = TimeSpan.FromMilliseconds(500);

    private readonly QuotaBuckets _buckets = new();
    private readonly ThrottleTimeTracker _throttleTimes = new();
    private readonly long _startTimestamp = time.GetTimestamp();
    private ImmutableSortedDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>>? _source;
    private volatile QuotaTable? _table;
    private volatile TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// True if any quota is set. If none is set, reading this property is the only quota overhead for a request.
    /// </summary>
    internal bool AreSet => _table is not null;

    private TimeSpan Now => time.GetElapsedTime(_startTimestamp);

    /// <summary>Loads the quotas from an image. Must not be called concurrently.</summary>
    /// <returns>
    /// True if the quotas changed. The caller must then unmute throttled clients, so that the new quotas apply.
    /// </returns>
    internal bool ApplyMetadata(MetadataImage image)
    {
        if (ReferenceEquals(_source, image.Quotas))
            return false;
        _source = image.Quotas;
        _table = QuotaTable.Of(image.Quotas);
        _throttleTimes.Clear();
        var replaced = _replaced;
        _replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replaced.SetResult();
        return true;
    }

    /// <summary>
    /// Returns the clients throttled since the last quota change, with the quota rate and the total throttle time so
    /// far.
    /// </summary>
    internal Dictionary<ThrottleTimeTracker.ThrottledClient, (double Rate, TimeSpan Waited)> ReadThrottleTimes() =>
        _throttleTimes.Read(Now);

    /// <summary>
    /// Charges a Produce request's bytes. Call before handling it, because the response may be sent immediately and
    /// must carry the throttle time.
    /// </summary>
    internal void RecordReceived(RequestContext request, int bytes)
    {
        if (request.Api == ApiKey.Produce)
            Charge(request, ClientQuota.Produced, bytes);
    }

    /// <summary>Returns the time until a producer is back within its quota; zero for any other request.</summary>
    internal TimeSpan ProduceDebtOf(RequestContext request) =>
        request.Api == ApiKey.Produce && Find(request, ClientQuota.Produced) is { } share
            ? ThrottleTimeOf(Math.Max(0, -BucketOf(ClientQuota.Produced, share).Take(0, share.Rate, Now)) / share.Rate)
            : TimeSpan.Zero;

    /// <summary>Charges thread time spent on a request.</summary>
    internal void RecordRequestTime(RequestContext request, TimeSpan onThread)
    {
        // Before authentication there is no principal to charge.
        if (request.Client.Sasl is null or { IsAuthenticated: true })
            Charge(request, ClientQuota.RequestTime, onThread.TotalSeconds * 100);
    }

    /// <summary>
    /// Returns the record bytes that a Fetch may return. The quota allows at least one second's worth, to keep delivery
    /// smooth. Returns 0 for a client that is over its quota.
    /// </summary>
    /// <param name="requested">The limit without a quota.</param>
    internal int FetchBytesMax(RequestContext request, int requested)
    {
        if (Find(request, ClientQuota.Fetched) is not { } share)
            return requested;
        var left = BucketOf(ClientQuota.Fetched, share).Take(0, share.Rate, Now);
        if (left >= 0)
            return (int)Math.Min(requested, Math.Max(Math.Max(left, share.Rate), 1));
        ThrottleForDebt(request, ClientQuota.Fetched, -left, share.Rate);
        return 0;
    }

    /// <summary>Charges the record bytes in a Fetch response.</summary>
    internal void RecordFetched(RequestContext request, long bytes)
    {
        if (bytes > 0 && !request.IsConverted)
            Charge(request, ClientQuota.Fetched, bytes);
    }

    /// <summary>Counts partitions that are to be created or deleted.</summary>
    /// <param name="request">The request, on the controller.</param>
    /// <param name="partitions">The number of partitions; negative to refund unused quota.</param>
    /// <param name="isStrict">
    /// True to charge nothing if the quota is already exceeded, for clients that understand THROTTLING_QUOTA_EXCEEDED.
    /// </param>
    /// <returns>The throttle time, or zero. In strict mode, a nonzero result means that nothing was charged.</returns>
    internal TimeSpan RecordMutations(RequestContext request, int partitions, bool isStrict)
    {
        if (Find(request, ClientQuota.Mutations) is not { } share)
            return TimeSpan.Zero;
        var bucket = BucketOf(ClientQuota.Mutations, share);
        var left = isStrict ? bucket.Take(0, share.Rate, Now) : 0;
        if (left >= 0)
            left = bucket.Take(partitions, share.Rate, Now);
        else
            return ThrottleTimeOf(-left / share.Rate);
        return isStrict || left >= 0 ? TimeSpan.Zero : ThrottleTimeOf(-left / share.Rate);
    }

    /// <summary>Waits until an address may open another connection.</summary>
    /// <param name="address">The client's address.</param>
    /// <param name="timeout">
    /// The maximum delay. Longer delays cause a rejection, because a waiting connection occupies a slot.
    /// </param>
    /// <param name="cancellationToken">Cancelled when the connection closes or the broker stops.</param>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="cancellationToken"/> was cancelled during the delay.
    /// </exception>
    /// <returns>The exceeded limit, or null if the connection is accepted.</returns>
    internal async ValueTask<(string Name, int Allowed)?> AdmitAsync(
        IPAddress address,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var replaced = _replaced;
        var key = ClientIdentity.NormalizeAddress(address);
        if (_table?.Find(key) is not { } rate)
            return null;
        var bucket = _buckets.Of(ClientQuota.Connections, key.ToString(), null, Now);
        var left = bucket.Take(1, rate, Now);
        if (left >= 0)
            return null;
        var throttleTime = ThrottleTimeOf(-left / rate);
        if (throttleTime > timeout)
        {
            bucket.Take(-1, rate, Now);
            return (ClientQuota.Connections.Name(), (int)Math.Ceiling(rate));
        }

        // A quota change ends the delay early.
        var wait = replaced.Task.WaitAsync(throttleTime, time, cancellationToken);
        metrics.Throttled(ClientQuota.Connections.Name(), throttleTime);
        _throttleTimes.Add(
            new(ClientQuota.Connections, "", new ClientName("", key.ToString())),
            rate,
            throttleTime,
            Now
        );
        try
        {
            await wait;
        }
        catch (TimeoutException)
        {
            // The delay has elapsed, so accept the connection.
        }
        catch (OperationCanceledException)
        {
            bucket.Take(-1, rate, Now);
            throw;
        }

        return null;
    }

    private void Charge(RequestContext request, ClientQuota quota, double amount)
    {
        if (Find(request, quota) is not { } share)
            return;
        var left = BucketOf(quota, share).Take(amount, share.Rate, Now);
        if (left < 0)
            ThrottleForDebt(request, quota, -left, share.Rate);
    }

    private void ThrottleForDebt(RequestContext request, ClientQuota quota, double debt, double rate)
    {
        var throttleTime = ThrottleTimeOf(debt / rate);
        if (quota == ClientQuota.RequestTime && throttleTime > RequestThrottleTimeMax)
            throttleTime = RequestThrottleTimeMax;
        if (request.Api == ApiKey.ShareFetch && throttleTime > ShareThrottleTimeMax)
            throttleTime = ShareThrottleTimeMax;
        _throttleTimes.Add(new(quota, request.Client.Principal, ClientName.Of(request)), rate, throttleTime, Now);
        Throttle(request, quota, throttleTime);
    }

    /// <summary>Mutes a client for the given time.</summary>
    internal void Throttle(RequestContext request, ClientQuota quota, TimeSpan throttleTime)
    {
        var added = request.Mute(throttleTime);
        if (added > TimeSpan.Zero)
            metrics.Throttled(quota.Name(), added);
    }

    private QuotaShare? Find(RequestContext request, ClientQuota quota)
    {
        if (_table is not { } table)
            return null;
        var principal = request.Client.Principal;
        var user = principal.StartsWith(ClientIdentity.UserPrefix, StringComparison.Ordinal)
            ? principal[ClientIdentity.UserPrefix.Length..]
            : principal;
        return table.Find(quota, user, request.ClientId);
    }

    private TokenBucket BucketOf(ClientQuota quota, in QuotaShare share) =>
        _buckets.Of(quota, share.User, share.ClientId, Now);

    private static TimeSpan ThrottleTimeOf(double seconds) =>
        TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(seconds * 1000), int.MaxValue));
}
