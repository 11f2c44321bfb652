using System.Collections.Concurrent;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security;

/// <summary>Caches one client's authorization results until the ACLs change. Thread-safe.</summary>
/// <param name="acls">The ACLs that produced the results.</param>
/// <param name="principal">The principal that the results apply to.</param>
internal sealed class AuthorizationCache(ImmutableSortedSet<StandardAcl> acls, string principal)
{
    /// <summary>Bounds the cache: there can be thousands of clients, and each can send unlimited names.</summary>
    private const int EntriesMax = 500;

    private const int CharsMax = 16 * 1024;

    private readonly ConcurrentDictionary<AuthorizationKey, CachedAuthorization> _entries = new(
        concurrencyLevel: 1,
        capacity: 7
    );
    private CachedAuthorization? _last;
    private int _count;
    private int _chars;

    /// <summary>The client's groups that have any ACL.</summary>
    internal ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>False once the ACLs or the client's principal have changed.</summary>
    internal bool IsValidFor(ImmutableSortedSet<StandardAcl> current, string client) =>
        ReferenceEquals(acls, current) && (ReferenceEquals(principal, client) || principal == client);

    internal bool TryGet(in AuthorizationKey key, out bool isAllowed)
    {
        // Try the previous result first: a fetch authorizes each partition, and consecutive partitions usually share a
        // topic.
        var entry = Volatile.Read(ref _last);
        if (entry is null || !entry.Key.IsSame(key))
        {
            if (!_entries.TryGetValue(key, out entry))
            {
                isAllowed = false;
                return false;
            }

            Volatile.Write(ref _last, entry);
        }

        isAllowed = entry.IsAllowed;
        return true;
    }

    internal void Add(in AuthorizationKey key, bool isAllowed)
    {
        var chars = key.Name?.Length ?? 0;
        if (Volatile.Read(ref _count) >= EntriesMax || Volatile.Read(ref _chars) + chars > CharsMax)
            return;
        if (!_entries.TryAdd(key, new CachedAuthorization(key, isAllowed)))
            return;
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _chars, chars);
    }

    /// <summary>The cache key.</summary>
    /// <param name="Resource">The kind of resource.</param>
    /// <param name="Name">The resource name; null means "at least one resource of this type".</param>
    internal readonly record struct AuthorizationKey(AclOperation Operation, AclResource Resource, string? Name)
    {
        /// <summary>A fast equality check that compares the names by reference.</summary>
        internal bool IsSame(in AuthorizationKey other) =>
            ReferenceEquals(Name, other.Name) && Operation == other.Operation && Resource == other.Resource;

        public bool Equals(AuthorizationKey other) =>
            Operation == other.Operation && Resource == other.Resource && Name == other.Name;

        public override int GetHashCode() =>
            (Name?.GetHashCode(StringComparison.Ordinal) ?? 0) ^ ((int)Operation << 8) ^ (int)Resource;
    }

    private sealed record CachedAuthorization(AuthorizationKey Key, bool IsAllowed);
}
