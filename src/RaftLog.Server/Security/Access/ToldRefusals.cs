using RaftLog.Protocol;

namespace RaftLog.Server.Security.Access;

/// <summary>
/// What was told of one client of late. Before there are rules, every request of every client lacks a permission: what was told must cost next to nothing, and
/// who asks about a thousand names has told enough with the first. Any thread.
/// </summary>
internal sealed class ToldRefusals(TimeProvider time)
{
    private const int RefusalsMax = 20;
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>By API, so that a listing of many resources does not hide a denied change. A name's hash stands for it, which may be long.</summary>
    private readonly Dictionary<ApiKey, HashSet<(AclOperation Operation, AclResource Resource, int Name)>> _told = [];
    private long _since = time.GetTimestamp();

    /// <summary>Returns true if the denial is to be logged: each at most once a minute.</summary>
    /// <param name="api">The API of the request.</param>
    /// <param name="operation">The denied operation.</param>
    /// <param name="resource">The resource type.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="isOverLimit">True if it was not logged in this minute, and too many others were.</param>
    internal bool IsNews(ApiKey api, AclOperation operation, AclResource resource, string name, out bool isOverLimit)
    {
        lock (_told)
        {
            if (time.GetElapsedTime(_since) >= Interval)
            {
                _told.Clear();
                _since = time.GetTimestamp();
            }

            if (!_told.TryGetValue(api, out var told)) _told[api] = told = [];
            var denial = (operation, resource, name.GetHashCode(StringComparison.Ordinal));
            isOverLimit = told.Count >= RefusalsMax && !told.Contains(denial);
            return !isOverLimit && told.Add(denial);
        }
    }
}
