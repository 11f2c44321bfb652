using RaftLog.Protocol;

namespace RaftLog.Server.Security;

/// <summary>
/// Rate-limits the logging of one client's authorization denials. Without ACLs every request is denied, so repeats must
/// be cheap, and only the first few resource names are logged. Thread-safe.
/// </summary>
internal sealed class DenialLogLimiter(TimeProvider time)
{
    private const int DenialsMax = 20;
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Keyed by API and route, so that a listing of many resources does not hide a denied change. Names can be long, so
    /// only their hashes are stored.
    /// </summary>
    private readonly Dictionary<
        (ApiKey, string?),
        HashSet<(AclOperation Operation, AclResource Resource, int Name)>
    > _logged = [];
    private long _since = time.GetTimestamp();

    /// <summary>
    /// Returns true if the denial should be logged. Each distinct denial is logged at most once a minute.
    /// </summary>
    /// <param name="request">The API and the route of the denied request.</param>
    /// <param name="operation">The denied operation.</param>
    /// <param name="resource">The resource type.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="isOverLimit">
    /// True if the denial is new but suppressed because this minute's limit was reached.
    /// </param>
    internal bool ShouldLog(
        (ApiKey, string?) request,
        AclOperation operation,
        AclResource resource,
        string name,
        out bool isOverLimit
    )
    {
        lock (_logged)
        {
            if (time.GetElapsedTime(_since) >= Interval)
            {
                _logged.Clear();
                _since = time.GetTimestamp();
            }

            if (!_logged.TryGetValue(request, out var logged))
                _logged[request] = logged = [];
            var denial = (operation, resource, name.GetHashCode(StringComparison.Ordinal));
            isOverLimit = logged.Count >= DenialsMax && !logged.Contains(denial);
            return !isOverLimit && logged.Add(denial);
        }
    }
}
