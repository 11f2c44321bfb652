using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>
/// Bounds the memory of the admin requests that have a large body, or read records or backups. Other requests do not
/// wait, so that throttled reads cannot delay a change of ACLs or quotas.
/// </summary>
/// <param name="bytesMax">The maximum bytes that one request reads from its body or from a topic.</param>
/// <param name="concurrency">The maximum number of concurrent requests. Others wait.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle to dispose.")]
internal sealed class BulkLimits(int bytesMax, int concurrency)
{
    private const int SmallBodyBytesMax = 16 << 10;

    private readonly SemaphoreSlim _semaphore = new(concurrency);

    internal int ScanBytesMax => bytesMax;

    internal int BodyBytesMax => Math.Min(bytesMax, 8 << 20);

    /// <summary>
    /// The maximum number of JSON values in a body. Each becomes an object many times larger than its text.
    /// </summary>
    internal int BodyValuesMax => Math.Min(bytesMax / 64, 250_000);

    /// <summary>True if a request must run within the limits. A body of unknown length counts as large.</summary>
    internal static bool AppliesTo(ApiRoute route, long? bodyBytes) =>
        route.IsBulk || (route.Body is not null && bodyBytes is null or > SmallBodyBytesMax);

    internal async Task RunAsync(Func<Task> request, CancellationToken cancellationToken)
    {
        await _semaphore.WaitAsync(cancellationToken);
        try
        {
            await request();
        }
        finally
        {
            _semaphore.Release();
        }
    }
}
