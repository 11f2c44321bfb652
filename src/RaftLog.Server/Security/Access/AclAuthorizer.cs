using System.Collections.Frozen;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Connections;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Security.Access;

/// <summary>
/// Decides by the rules in the metadata. Nobody may anything before there are some, except for the super users: also while this broker has
/// not read the metadata yet.
/// </summary>
/// <param name="current">The rules in force: the same object for as long as none changes.</param>
/// <param name="superUsers">The principals who may do everything, whatever the rules say.</param>
internal sealed class AclAuthorizer(Func<ImmutableSortedSet<AccessRule>> current, IEnumerable<string> superUsers) : IAuthorizer
{
    private readonly FrozenSet<string> _superUsers = superUsers.ToFrozenSet(StringComparer.Ordinal);
    private volatile ResourcesWithAcls? _withAcls;

    /// <summary>Returns true if a resource without any ACL is open. It must return false until the broker has loaded the ACLs.</summary>
    internal Func<bool> AllowsEveryoneIfNoAcl { get; init; } = static () => false;

    /// <inheritdoc/>
    public bool HasRules => true;

    /// <inheritdoc/>
    public bool Allows(RequestContext context, AclOperation operation, AclResource resource, string name, OnRefusal onRefusal = OnRefusal.Fail) =>
        Ask(context.Client, new(operation, resource, name), isKept: onRefusal != OnRefusal.LeaveOut);

    /// <inheritdoc/>
    public bool AllowsSome(RequestContext context, AclOperation operation, AclResource resource) =>
        Ask(context.Client, new(operation, resource, null), isKept: true);

    /// <param name="client">Who asks.</param>
    /// <param name="question">What.</param>
    /// <param name="isKept">
    /// False for what the client did not ask for by name: thousands of connections that list thousands of topics would fill the memory with answers.
    /// </param>
    private bool Ask(ClientIdentity client, in KnownAnswers.Question question, bool isKept)
    {
        var (rules, principal) = (current(), client.Principal);
        var known = client.KnownAnswers;
        if (known is null || !known.AreOf(rules, principal)) client.KnownAnswers = known = new KnownAnswers(rules, principal);
        if (known.TryGet(question, out var isAllowed)) return isAllowed;
        var search = new RuleSearch(rules, principal, client.Address.Address, question.Operation, question.Resource);
        isAllowed = _superUsers.Contains(principal)
            || (question.Name is { } name ? search.Allows(name) : search.AllowsSome())
            || (AllowsEveryoneIfNoAcl() && !HasAcl(rules, question));
        if (isKept) known.Add(question, isAllowed);
        return isAllowed;
    }

    private bool HasAcl(ImmutableSortedSet<AccessRule> rules, in KnownAnswers.Question question)
    {
        var withAcls = _withAcls;
        if (withAcls is null || !withAcls.AreOf(rules)) _withAcls = withAcls = new ResourcesWithAcls(rules);
        return withAcls.Contains(question.Resource, question.Name);
    }
}
