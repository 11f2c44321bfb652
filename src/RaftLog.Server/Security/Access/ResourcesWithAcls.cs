using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Access;

/// <summary>The resources that any ACL matches, whatever its principal, host and operation. Immutable.</summary>
internal sealed class ResourcesWithAcls(ImmutableSortedSet<StandardAcl> rules)
{
    private readonly HashSet<(AclResource Resource, AclPattern Pattern, string Name)> _patterns =
        [.. rules.Select(static rule => (rule.Resource, rule.Pattern, rule.Name))];

    private readonly int[] _prefixLengths =
        [.. rules.Where(static rule => rule.Pattern == AclPattern.Prefixed).Select(static rule => rule.Name.Length).Distinct()];

    internal bool AreOf(ImmutableSortedSet<StandardAcl> current) => ReferenceEquals(rules, current);

    /// <param name="resource">The resource type.</param>
    /// <param name="name">The resource's name; null asks whether ACLs match every name.</param>
    internal bool Contains(AclResource resource, string? name)
    {
        if (_patterns.Contains((resource, AclPattern.Literal, StandardAcl.AnyName))) return true;
        if (name is null) return false;
        return _patterns.Contains((resource, AclPattern.Literal, name))
            || _prefixLengths.Any(length => length <= name.Length && _patterns.Contains((resource, AclPattern.Prefixed, name[..length])));
    }
}
