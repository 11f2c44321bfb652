using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Access;

/// <summary>
/// Evaluates the ACLs for one client, operation and resource type. Deny overrides Allow, and the default is to deny. Uses a few binary searches
/// instead of scanning the ACLs.
/// </summary>
/// <param name="rules">The ACLs, sorted by <see cref="StandardAcl.Order"/>.</param>
/// <param name="principal">The client's principal.</param>
/// <param name="address">The client's address.</param>
/// <param name="operation">The requested operation.</param>
/// <param name="resource">The resource type.</param>
internal readonly struct AclEvaluator(
    ImmutableSortedSet<StandardAcl> rules, string principal, IPAddress address, AclOperation operation, AclResource resource)
{
    private readonly IPAddress _address = Plain(address);

    /// <summary>True if the operation is allowed on the named resource.</summary>
    internal bool Allows(string name)
    {
        var isAllowed = false;
        return !Denies(name, isExact: true, ref isAllowed) && isAllowed;
    }

    /// <summary>
    /// True if <see cref="Allows"/> holds for at least one possible name. An allowed prefix qualifies unless an ACL denies the whole prefix.
    /// </summary>
    internal bool AllowsSome() => AllowsSome(principal) || AllowsSome(StandardAcl.Everybody);

    private bool AllowsSome(string who)
    {
        foreach (var pattern in (ReadOnlySpan<AclPattern>)[AclPattern.Literal, AclPattern.Prefixed])
        {
            for (var i = FirstFrom(who, pattern, ""); i < rules.Count && IsAbout(rules[i], who, pattern); i++)
            {
                var rule = rules[i];
                if (rule.Permission != AclPermission.Allow || !Applies(rule)) continue;
                var isAllowed = false;
                var isEveryName = pattern == AclPattern.Literal && rule.Name == StandardAcl.AnyName;
                if (!Denies(isEveryName ? "" : rule.Name, isExact: pattern == AclPattern.Literal && !isEveryName, ref isAllowed)) return true;
            }
        }

        return false;
    }

    /// <summary>True if an ACL denies the name. If <paramref name="isExact"/> is false, the ACL must deny every name with that prefix.</summary>
    private bool Denies(string name, bool isExact, ref bool isAllowed) =>
        Denies(principal, name, isExact, ref isAllowed) || Denies(StandardAcl.Everybody, name, isExact, ref isAllowed);

    private bool Denies(string who, string name, bool isExact, ref bool isAllowed) =>
        (isExact && DeniesAt(who, AclPattern.Literal, name, ref isAllowed))
        || DeniesAt(who, AclPattern.Literal, StandardAcl.AnyName, ref isAllowed)
        || DeniesByPrefix(who, name, ref isAllowed);

    /// <summary>Evaluates the ACLs with exactly this pattern and name.</summary>
    private bool DeniesAt(string who, AclPattern pattern, string name, ref bool isAllowed)
    {
        for (var i = FirstFrom(who, pattern, name); i < rules.Count && rules[i].Name == name && IsAbout(rules[i], who, pattern); i++)
        {
            if (!Applies(rules[i])) continue;
            if (rules[i].Permission == AclPermission.Deny) return true;
            isAllowed = true;
        }

        return false;
    }

    /// <summary>
    /// Evaluates the ACLs for each prefix of the name, longest first. Prefixes sort before the name, so the nearest preceding ACL bounds the length
    /// of the next possible match.
    /// </summary>
    private bool DeniesByPrefix(string who, string name, ref bool isAllowed)
    {
        while (name.Length > 0)
        {
            var last = FirstFrom(who, AclPattern.Prefixed, name + '\0') - 1;
            if (last < 0 || !IsAbout(rules[last], who, AclPattern.Prefixed)) return false;
            var found = rules[last].Name;
            var common = found.AsSpan().CommonPrefixLength(name);
            if (common == found.Length)
            {
                if (DeniesAt(who, AclPattern.Prefixed, found, ref isAllowed)) return true;
                common--;
            }

            name = name[..Math.Max(common, 0)];
        }

        return false;
    }

    /// <summary>Returns the index of the first ACL for the name, or its insertion point.</summary>
    private int FirstFrom(string who, AclPattern pattern, string name)
    {
        var place = rules.IndexOf(new StandardAcl(who, resource, pattern, name, "", AclOperation.Unknown, AclPermission.Unknown));
        return place < 0 ? ~place : place;
    }

    private bool IsAbout(StandardAcl rule, string who, AclPattern pattern) =>
        rule.Resource == resource && rule.Pattern == pattern && rule.Principal == who;

    private bool Applies(StandardAcl rule) =>
        (rule.Operation == AclOperation.All || rule.Operation == operation || (rule.Permission == AclPermission.Allow && Implies(rule.Operation)))
        && (rule.Host == StandardAcl.AnyHost || (IPAddress.TryParse(rule.Host, out var host) && Plain(host).Equals(_address)));

    /// <summary>Applies Kafka's implied operations, such as Write implying Describe. Only Allow ACLs imply other operations.</summary>
    private bool Implies(AclOperation allowed) => operation switch
    {
        AclOperation.Describe => allowed is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
        AclOperation.DescribeConfigs => allowed is AclOperation.AlterConfigs,
        _ => false,
    };

    /// <summary>Normalizes an address: unmaps IPv4-mapped IPv6 addresses and drops the scope id of link-local addresses.</summary>
    private static IPAddress Plain(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.IsIPv6LinkLocal ? new IPAddress(address.GetAddressBytes())
        : address;
}
