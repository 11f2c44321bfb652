using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Admin;

/// <summary>
/// Evaluates the ACLs for one client, operation and resource type. Deny overrides Allow, and the default is to deny.
/// Uses a few binary searches instead of scanning the ACLs.
/// </summary>
/// <param name="acls">The ACLs, sorted by <see cref="StandardAcl.Order"/>.</param>
/// <param name="principal">The client's principal.</param>
/// <param name="address">The client's address.</param>
/// <param name="operation">The requested operation.</param>
/// <param name="resource">The resource type.</param>
/// <param name="groups">The client's group principals.</param>
internal readonly struct AclEvaluator(
    ImmutableSortedSet<StandardAcl> acls,
    string principal,
    IPAddress address,
    AclOperation operation,
    AclResource resource,
    ImmutableArray<string> groups = default
)
{
    private readonly IPAddress _address = Normalize(address);

    private int PrincipalCount => 2 + (groups.IsDefault ? 0 : groups.Length);

    /// <summary>Returns the groups that have any ACL. A token can list hundreds of others.</summary>
    internal static ImmutableArray<string> GroupsWithAcls(
        ImmutableSortedSet<StandardAcl> acls,
        ImmutableArray<string> groups
    ) =>
        groups.RemoveAll(group =>
            LowerBound(acls, group, AclResource.Unknown, default, "") is var first
            && (first == acls.Count || acls[first].Principal != group)
        );

    internal bool Allows(string name) => Decide(name) is { Permission: AclPermission.Allow };

    /// <summary>
    /// Returns the deciding ACL: one that denies, or else one that allows, or else null. The user's own ACLs come
    /// before those of its groups.
    /// </summary>
    internal StandardAcl? Decide(string name) => Decide(name, isExact: true);

    /// <summary>
    /// True if <see cref="Allows"/> holds for at least one possible name. An allowed prefix qualifies unless an ACL
    /// denies the whole prefix.
    /// </summary>
    internal bool AllowsAny()
    {
        for (var i = 0; i < PrincipalCount; i++)
        {
            if (AllowsAny(PrincipalAt(i)))
                return true;
        }

        return false;
    }

    private string PrincipalAt(int index) =>
        index switch
        {
            0 => principal,
            1 => StandardAcl.WildcardPrincipal,
            _ => groups[index - 2],
        };

    private bool AllowsAny(string aclPrincipal)
    {
        foreach (var pattern in (ReadOnlySpan<AclPattern>)[AclPattern.Literal, AclPattern.Prefixed])
        {
            for (
                var i = LowerBound(aclPrincipal, pattern, "");
                i < acls.Count && Matches(acls[i], aclPrincipal, pattern);
                i++
            )
            {
                var acl = acls[i];
                if (acl.Permission != AclPermission.Allow || !Applies(acl))
                    continue;
                var isEveryName = pattern == AclPattern.Literal && acl.Name == StandardAcl.AnyName;
                var isExact = pattern == AclPattern.Literal && !isEveryName;
                if (Decide(isEveryName ? "" : acl.Name, isExact) is not { Permission: AclPermission.Deny })
                    return true;
            }
        }

        return false;
    }

    /// <summary>If <paramref name="isExact"/> is false, an ACL must match every name with that prefix.</summary>
    private StandardAcl? Decide(string name, bool isExact)
    {
        StandardAcl? deciding = null;
        for (var i = 0; i < PrincipalCount; i++)
        {
            var each = PrincipalAt(i);
            if (
                (isExact && DeniesAt(each, AclPattern.Literal, name, ref deciding))
                || DeniesAt(each, AclPattern.Literal, StandardAcl.AnyName, ref deciding)
                || DeniesByPrefix(each, name, ref deciding)
            )
                break;
        }

        return deciding;
    }

    /// <summary>Evaluates the ACLs with exactly this pattern and name.</summary>
    private bool DeniesAt(string aclPrincipal, AclPattern pattern, string name, ref StandardAcl? deciding)
    {
        for (
            var i = LowerBound(aclPrincipal, pattern, name);
            i < acls.Count && acls[i].Name == name && Matches(acls[i], aclPrincipal, pattern);
            i++
        )
        {
            if (!Applies(acls[i]))
                continue;
            if (acls[i].Permission == AclPermission.Deny)
            {
                deciding = acls[i];
                return true;
            }

            deciding ??= acls[i];
        }

        return false;
    }

    /// <summary>
    /// Evaluates the ACLs for each prefix of the name, longest first. Prefixes sort before the name, so the nearest
    /// preceding ACL bounds the length of the next possible match.
    /// </summary>
    private bool DeniesByPrefix(string aclPrincipal, string name, ref StandardAcl? deciding)
    {
        while (name.Length > 0)
        {
            var last = LowerBound(aclPrincipal, AclPattern.Prefixed, name + '\0') - 1;
            if (last < 0 || !Matches(acls[last], aclPrincipal, AclPattern.Prefixed))
                return false;
            var found = acls[last].Name;
            var common = found.AsSpan().CommonPrefixLength(name);
            if (common == found.Length)
            {
                if (DeniesAt(aclPrincipal, AclPattern.Prefixed, found, ref deciding))
                    return true;
                common--;
            }

            name = name[..Math.Max(common, 0)];
        }

        return false;
    }

    /// <summary>Returns the index of the first ACL for the name, or its insertion point.</summary>
    private int LowerBound(string aclPrincipal, AclPattern pattern, string name) =>
        LowerBound(acls, aclPrincipal, resource, pattern, name);

    private static int LowerBound(
        ImmutableSortedSet<StandardAcl> acls,
        string aclPrincipal,
        AclResource resource,
        AclPattern pattern,
        string name
    )
    {
        var index = acls.IndexOf(
            new StandardAcl(aclPrincipal, resource, pattern, name, "", AclOperation.Unknown, AclPermission.Unknown)
        );
        return index < 0 ? ~index : index;
    }

    private bool Matches(StandardAcl acl, string aclPrincipal, AclPattern pattern) =>
        acl.Resource == resource && acl.Pattern == pattern && acl.Principal == aclPrincipal;

    private bool Applies(StandardAcl acl) =>
        (
            acl.Operation == AclOperation.All
            || acl.Operation == operation
            || (acl.Permission == AclPermission.Allow && Implies(acl.Operation))
        ) && (acl.Host == StandardAcl.AnyHost || HasHostOf(acl));

    /// <summary>A text that only parses as this address, such as <c>127.1</c>, denies access but grants none.</summary>
    private bool HasHostOf(StandardAcl acl) =>
        IPAddress.TryParse(acl.Host, out var host)
        && Normalize(host).Equals(_address)
        && (acl.Permission == AclPermission.Deny || Planning.AccessRules.IsAddress(acl.Host));

    /// <summary>
    /// Applies Kafka's implied operations, such as Write implying Describe. Only Allow ACLs imply other operations.
    /// </summary>
    private bool Implies(AclOperation allowed) =>
        operation switch
        {
            AclOperation.Describe => allowed
                is AclOperation.Read
                    or AclOperation.Write
                    or AclOperation.Delete
                    or AclOperation.Alter,
            AclOperation.DescribeConfigs => allowed is AclOperation.AlterConfigs,
            _ => false,
        };

    /// <summary>
    /// Normalizes an address: unmaps IPv4-mapped IPv6 addresses and drops the scope id of link-local addresses.
    /// </summary>
    private static IPAddress Normalize(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.IsIPv6LinkLocal ? new IPAddress(address.GetAddressBytes())
        : address;
}
