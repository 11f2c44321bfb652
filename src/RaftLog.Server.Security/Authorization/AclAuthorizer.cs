using System.Collections.Frozen;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>
/// Authorizes requests with the ACLs in the metadata. By default, only super users are allowed while there are no ACLs,
/// including before the metadata is loaded.
/// </summary>
/// <param name="current">Returns the current ACLs. Must return the same instance until they change.</param>
/// <param name="superUsers">The principals that bypass the ACLs.</param>
internal sealed class AclAuthorizer(Func<ImmutableSortedSet<StandardAcl>> current, IEnumerable<string> superUsers)
    : IAuthorizer
{
    private readonly FrozenSet<string> _superUsers = superUsers.ToFrozenSet(StringComparer.Ordinal);
    private volatile ResourcesWithAcls? _withAcls;

    /// <summary>
    /// Returns true if a resource without any ACL is open to every client. The function must return false until the
    /// broker has loaded the ACLs.
    /// </summary>
    internal Func<bool> AllowsEveryoneIfNoAcl { get; init; } = static () => false;

    public bool HasAcls => true;

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    ) => Authorize(context.Client, new(operation, resource, name), isCacheable: onDenial != OnDenial.Omit);

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
        Authorize(context.Client, new(operation, resource, null), isCacheable: true);

    /// <param name="key">The operation and resource.</param>
    /// <param name="isCacheable">
    /// False to skip caching for resources that the client did not name. Thousands of connections listing thousands of
    /// topics would otherwise exhaust memory.
    /// </param>
    private bool Authorize(ClientIdentity client, in AuthorizationCache.AuthorizationKey key, bool isCacheable)
    {
        var (acls, principal) = (current(), client.Principal);
        var cache = client.AuthorizationCache;
        if (cache is null || !cache.IsValidFor(acls, principal))
            client.AuthorizationCache = cache = new AuthorizationCache(acls, principal);
        if (cache.TryGet(key, out var isAllowed))
            return isAllowed;
        var evaluator = new AclEvaluator(acls, principal, client.Address.Address, key.Operation, key.Resource);
        isAllowed =
            _superUsers.Contains(principal)
            || (key.Name is { } name ? evaluator.Allows(name) : evaluator.AllowsAny())
            || (AllowsEveryoneIfNoAcl() && !HasAcl(acls, key));
        if (isCacheable)
            cache.Add(key, isAllowed);
        return isAllowed;
    }

    private bool HasAcl(ImmutableSortedSet<StandardAcl> acls, in AuthorizationCache.AuthorizationKey key)
    {
        var withAcls = _withAcls;
        if (withAcls is null || !withAcls.IsValidFor(acls))
            _withAcls = withAcls = new ResourcesWithAcls(acls);
        return withAcls.Contains(key.Resource, key.Name);
    }
}
