using System.Collections.Frozen;
using System.Collections.Immutable;
using RaftLog.Admin;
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

    /// <summary>Receives the group whose ACL has allowed an operation. A cached result is not reported again.</summary>
    internal Action<IAuthorizableRequest, AuthorizationCache.AuthorizationKey, string>? AllowedByGroup { get; init; }

    public bool HasAcls => true;

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    ) => Authorize(context, new(operation, resource, name), isCacheable: onDenial != OnDenial.Omit);

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
        Authorize(context, new(operation, resource, null), isCacheable: true);

    /// <param name="key">The operation and resource.</param>
    /// <param name="isCacheable">
    /// False to skip caching for resources that the client did not name. Thousands of connections listing thousands of
    /// topics would otherwise exhaust memory.
    /// </param>
    private bool Authorize(IAuthorizableRequest context, in AuthorizationCache.AuthorizationKey key, bool isCacheable)
    {
        var client = context.Client;
        var (acls, principal) = (current(), client.Principal);
        var cache = client.AuthorizationCache;
        if (cache is null || !cache.IsValidFor(acls, principal))
            client.AuthorizationCache = cache = new AuthorizationCache(acls, principal)
            {
                Groups = AclEvaluator.GroupsWithAcls(acls, client.Groups),
            };
        if (cache.TryGet(key, out var isAllowed))
            return isAllowed;
        var evaluator = new AclEvaluator(
            acls,
            principal,
            client.Address.Address,
            key.Operation,
            key.Resource,
            cache.Groups
        );
        var isSuperUser = _superUsers.Contains(principal);
        var deciding = isSuperUser || key.Name is null ? null : evaluator.Decide(key.Name);
        isAllowed =
            isSuperUser
            || (key.Name is null ? evaluator.AllowsAny() : deciding is { Permission: AclPermission.Allow })
            || (AllowsEveryoneIfNoAcl() && !HasAcl(acls, key));
        if (isCacheable && deciding is { Permission: AclPermission.Allow, IsForGroup: true })
            AllowedByGroup?.Invoke(context, key, deciding.Principal);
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
