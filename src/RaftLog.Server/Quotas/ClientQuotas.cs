using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Connections;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Quotas;

/// <summary>
/// Holds this broker's clients to the quotas in the metadata. Who takes more than a quota gets all the same, and is then not heard for as long as the rate
/// takes to catch up (KIP-219). Without quotas, nothing is counted. Any thread.
/// </summary>
/// <remarks>
/// Each broker counts for itself, as in Kafka; changes of topics are counted by the controller. Divergences from Kafka: clients without an id have the
/// quotas that are the default of client ids.
/// </remarks>
internal sealed class ClientQuotas(TimeProvider time, IRequestMetrics metrics)
{
    /// <summary>The longest pause for time that was spent: it says nothing of what the next request will take.</summary>
    private static readonly TimeSpan RequestTimePauseMax = TimeSpan.FromSeconds(1);

    private readonly QuotaBuckets _buckets = new();
    private readonly PauseBook _pauses = new();
    private readonly long _startTimestamp = time.GetTimestamp();
    private ImmutableSortedDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>>? _source;
    private volatile QuotaTable? _table;
    private volatile TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>True while there are quotas. All that a request looks at when there are none.</summary>
    internal bool AreSet => _table is not null;

    private TimeSpan Now => time.GetElapsedTime(_startTimestamp);

    /// <summary>Takes over the quotas of an image. One thread at a time.</summary>
    /// <returns>True when they are others than before: whoever is being held back now is to be let go, and judged anew.</returns>
    internal bool Follow(MetadataImage image)
    {
        if (ReferenceEquals(_source, image.Quotas)) return false;
        _source = image.Quotas;
        _table = QuotaTable.Of(image.Quotas);
        _pauses.Clear();
        var replaced = _replaced;
        _replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replaced.SetResult();
        return true;
    }

    /// <summary>Who has been kept waiting since the quotas last changed: by which rate, and for how long up to now.</summary>
    internal Dictionary<PauseBook.Paused, (double Rate, TimeSpan Waited)> ReadPauses() => _pauses.Read(Now);

    /// <summary>Counts the bytes of a Produce. Before it is handled, since its answer may leave at once and has to tell of the pause.</summary>
    internal void Received(RequestContext request, int bytes)
    {
        if (request.Api == ApiKey.Produce) Charge(request, ClientQuota.Produced, bytes);
    }

    /// <summary>A thread has worked on a request for so long.</summary>
    internal void Spent(RequestContext request, TimeSpan onThread)
    {
        // Before a login, nobody knows whose time it is.
        if (request.Client.Login is null or { IsLoggedIn: true }) Charge(request, ClientQuota.RequestTime, onThread.TotalSeconds * 100);
    }

    /// <summary>How many bytes of records a Fetch may get: a second's worth at least, so that they arrive evenly. 0 for a client that has a debt.</summary>
    /// <param name="request">The request.</param>
    /// <param name="asked">What it would get otherwise.</param>
    internal int FetchBytesMax(RequestContext request, int asked)
    {
        if (Find(request, ClientQuota.Fetched) is not { } share) return asked;
        var left = BucketOf(ClientQuota.Fetched, share).Take(0, share.Rate, Now);
        if (left >= 0) return (int)Math.Min(asked, Math.Max(Math.Max(left, share.Rate), 1));
        PayOff(request, ClientQuota.Fetched, -left, share.Rate);
        return 0;
    }

    /// <summary>Counts the bytes of records in the answer to a Fetch.</summary>
    internal void Fetched(RequestContext request, long bytes)
    {
        if (bytes > 0) Charge(request, ClientQuota.Fetched, bytes);
    }

    /// <summary>Counts partitions that are to be created or deleted.</summary>
    /// <param name="request">The request, on the controller.</param>
    /// <param name="partitions">How many; negative for those that were not, after all.</param>
    /// <param name="isStrict">Whether to take nothing when there is a debt already, because the client knows the error for it.</param>
    /// <returns>For how long the client is to leave topics alone; zero when it may go on. If strict, nothing was taken unless it is zero.</returns>
    internal TimeSpan Mutate(RequestContext request, int partitions, bool isStrict)
    {
        if (Find(request, ClientQuota.Mutations) is not { } share) return TimeSpan.Zero;
        var bucket = BucketOf(ClientQuota.Mutations, share);
        var left = isStrict ? bucket.Take(0, share.Rate, Now) : 0;
        if (left >= 0) left = bucket.Take(partitions, share.Rate, Now);
        else return PauseOf(-left / share.Rate);
        return isStrict || left >= 0 ? TimeSpan.Zero : PauseOf(-left / share.Rate);
    }

    /// <summary>Waits until an address may open another connection.</summary>
    /// <param name="address">Where it comes from.</param>
    /// <param name="patience">A connection takes a place while it waits, so none waits for longer.</param>
    /// <param name="gone">The connection has ended, or is to.</param>
    /// <exception cref="OperationCanceledException"><paramref name="gone"/> came first.</exception>
    /// <returns>The limit that forbids the connection; null when it may stay.</returns>
    internal async ValueTask<(string Name, int Allowed)?> AdmitAsync(IPAddress address, TimeSpan patience, CancellationToken gone)
    {
        var replaced = _replaced;
        var key = ConnectionLimiter.Normalise(address);
        if (_table?.Find(key) is not { } rate) return null;
        var bucket = _buckets.Of(ClientQuota.Connections, key.ToString(), null, Now);
        var left = bucket.Take(1, rate, Now);
        if (left >= 0) return null;
        var pause = PauseOf(-left / rate);
        if (pause > patience)
        {
            bucket.Take(-1, rate, Now);
            return (ClientQuota.Connections.Name(), (int)Math.Ceiling(rate));
        }

        // Other quotas let in whoever waits for these.
        var turn = replaced.Task.WaitAsync(pause, time, gone);
        metrics.Throttled(ClientQuota.Connections.Name(), pause);
        _pauses.Add(new(ClientQuota.Connections, "", new ClientName("", key.ToString())), rate, pause, Now);
        try
        {
            await turn;
        }
        catch (TimeoutException)
        {
            // It is this one's turn.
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
        if (Find(request, quota) is not { } share) return;
        var left = BucketOf(quota, share).Take(amount, share.Rate, Now);
        if (left < 0) PayOff(request, quota, -left, share.Rate);
    }

    private void PayOff(RequestContext request, ClientQuota quota, double debt, double rate)
    {
        var pause = PauseOf(debt / rate);
        if (quota == ClientQuota.RequestTime && pause > RequestTimePauseMax) pause = RequestTimePauseMax;
        _pauses.Add(new(quota, request.Client.Principal, ClientName.Of(request)), rate, pause, Now);
        Pause(request, quota, pause);
    }

    /// <summary>Has a client not heard for a while.</summary>
    internal void Pause(RequestContext request, ClientQuota quota, TimeSpan pause)
    {
        var added = request.Mute(pause);
        if (added > TimeSpan.Zero) metrics.Throttled(quota.Name(), added);
    }

    private QuotaShare? Find(RequestContext request, ClientQuota quota)
    {
        if (_table is not { } table) return null;
        var principal = request.Client.Principal;
        var user = principal.StartsWith(ClientIdentity.UserPrefix, StringComparison.Ordinal) ? principal[ClientIdentity.UserPrefix.Length..] : principal;
        return table.Find(quota, user, request.ClientId);
    }

    private TokenBucket BucketOf(ClientQuota quota, in QuotaShare share) => _buckets.Of(quota, share.User, share.ClientId, Now);

    private static TimeSpan PauseOf(double seconds) => TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(seconds * 1000), int.MaxValue));
}
