using System.Collections.Frozen;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Connections;

namespace RaftLog.Server.Security.Access;

/// <summary>
/// Authorizes requests with the ACLs in the metadata. By default, only super users are allowed while there are no ACLs, including before the metadata
/// is loaded.
/// </summary>
/// <param name="current">Returns the current ACLs. Must return the same instance until they change.</param>
/// <param name="superUsers">The principals that bypass the ACLs.</param>
internal sealed class AclAuthorizer(Func<ImmutableSortedSet<StandardAcl>> current, IEnumerable<string> superUsers) : IAuthorizer
{
    private readonly FrozenSet<string> _superUsers = superUsers.ToFrozenSet(StringComparer.Ordinal);
    private volatile ResourcesWithAcls? _withAcls;

    /// <summary>Returns true if a resource without any ACL is open. It must return false until the broker has loaded the ACLs.</summary>
    internal Func<bool> AllowsEveryoneIfNoAcl { get; init; } = static () => false;

    /// <inheritdoc/>
    public bool HasRules => true;

    /// <inheritdoc/>
    public bool Allows(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name, OnDenial onRefusal = OnDenial.Fail) =>
        Ask(context.Client, new(operation, resource, name), isKept: onRefusal != OnDenial.LeaveOut);

    /// <inheritdoc/>
    public bool AllowsSome(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
        Ask(context.Client, new(operation, resource, null), isKept: true);

    /// <param name="client">The client.</param>
    /// <param name="question">The operation and resource.</param>
    /// <param name="isKept">
    /// False to skip caching for resources that the client did not name. Thousands of connections listing thousands of topics would otherwise exhaust
    /// memory.
    /// </param>
    private bool Ask(ClientIdentity client, in AuthorizationCache.AuthorizationKey question, bool isKept)
    {
        var (rules, principal) = (current(), client.Principal);
        var known = client.AuthorizationCache;
        if (known is null || !known.AreOf(rules, principal)) client.AuthorizationCache = known = new AuthorizationCache(rules, principal);
        if (known.TryGet(question, out var isAllowed)) return isAllowed;
        var search = new AclEvaluator(rules, principal, client.Address.Address, question.Operation, question.Resource);
        isAllowed = _superUsers.Contains(principal)
            || (question.Name is { } name ? search.Allows(name) : search.AllowsSome())
            || (AllowsEveryoneIfNoAcl() && !HasAcl(rules, question));
        if (isKept) known.Add(question, isAllowed);
        return isAllowed;
    }

    private bool HasAcl(ImmutableSortedSet<StandardAcl> rules, in AuthorizationCache.AuthorizationKey question)
    {
        var withAcls = _withAcls;
        if (withAcls is null || !withAcls.AreOf(rules)) _withAcls = withAcls = new ResourcesWithAcls(rules);
        return withAcls.Contains(question.Resource, question.Name);
    }
}
