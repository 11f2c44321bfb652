using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>
/// Evaluates the ACLs for one client, operation and resource type. Deny overrides Allow, and the default is to deny.
/// Uses a few binary searches instead of scanning the ACLs.
/// </summary>
/// <param name="acls">The ACLs, sorted by <see cref="StandardAcl.Order"/>.</param>
/// <param name="principal">The client's principal.</param>
/// <param name="address">The client's address.</param>
/// <param name="operation">The requested operation.</param>
/// <param name="resource">The resource type.</param>
internal readonly struct AclEvaluator(
    ImmutableSortedSet<StandardAcl> acls,
    string principal,
    IPAddress address,
    AclOperation operation,
    AclResource resource
)
{
    private readonly IPAddress _address = Normalize(address);

    internal bool Allows(string name)
    {
        var isAllowed = false;
        return !Denies(name, isExact: true, ref isAllowed) && isAllowed;
    }

    /// <summary>
    /// True if <see cref="Allows"/> holds for at least one possible name. An allowed prefix qualifies unless an ACL
    /// denies the whole prefix.
    /// </summary>
    internal bool AllowsAny() => AllowsAny(principal) || AllowsAny(StandardAcl.WildcardPrincipal);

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
                var isAllowed = false;
                var isEveryName = pattern == AclPattern.Literal && acl.Name == StandardAcl.AnyName;
                if (
                    !Denies(
                        isEveryName ? "" : acl.Name,
                        isExact: pattern == AclPattern.Literal && !isEveryName,
                        ref isAllowed
                    )
                )
                    return true;
            }
        }

        return false;
    }

    /// <summary>
    /// True if an ACL denies the name. If <paramref name="isExact"/> is false, the ACL must deny every name with that
    /// prefix.
    /// </summary>
    private bool Denies(string name, bool isExact, ref bool isAllowed) =>
        Denies(principal, name, isExact, ref isAllowed)
        || Denies(StandardAcl.WildcardPrincipal, name, isExact, ref isAllowed);

    private bool Denies(string aclPrincipal, string name, bool isExact, ref bool isAllowed) =>
        (isExact && DeniesAt(aclPrincipal, AclPattern.Literal, name, ref isAllowed))
        || DeniesAt(aclPrincipal, AclPattern.Literal, StandardAcl.AnyName, ref isAllowed)
        || DeniesByPrefix(aclPrincipal, name, ref isAllowed);

    /// <summary>Evaluates the ACLs with exactly this pattern and name.</summary>
    private bool DeniesAt(string aclPrincipal, AclPattern pattern, string name, ref bool isAllowed)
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
                return true;
            isAllowed = true;
        }

        return false;
    }

    /// <summary>
    /// Evaluates the ACLs for each prefix of the name, longest first. Prefixes sort before the name, so the nearest
    /// preceding ACL bounds the length of the next possible match.
    /// </summary>
    private bool DeniesByPrefix(string aclPrincipal, string name, ref bool isAllowed)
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
                if (DeniesAt(aclPrincipal, AclPattern.Prefixed, found, ref isAllowed))
                    return true;
                common--;
            }

            name = name[..Math.Max(common, 0)];
        }

        return false;
    }

    /// <summary>Returns the index of the first ACL for the name, or its insertion point.</summary>
    private int LowerBound(string aclPrincipal, AclPattern pattern, string name)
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
        )
        && (
            acl.Host == StandardAcl.AnyHost
            || (IPAddress.TryParse(acl.Host, out var host) && Normalize(host).Equals(_address))
        );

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
