using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>The resources that any ACL matches, whatever its principal, host and operation. Immutable.</summary>
internal sealed class ResourcesWithAcls(ImmutableSortedSet<StandardAcl> acls)
{
    private readonly HashSet<(AclResource Resource, AclPattern Pattern, string Name)> _patterns =
    [
        .. acls.Select(static acl => (acl.Resource, acl.Pattern, acl.Name)),
    ];

    private readonly int[] _prefixLengths =
    [
        .. acls.Where(static acl => acl.Pattern == AclPattern.Prefixed)
            .Select(static acl => acl.Name.Length)
            .Distinct(),
    ];

    internal bool IsValidFor(ImmutableSortedSet<StandardAcl> current) => ReferenceEquals(acls, current);

    /// <param name="resource">The resource type.</param>
    /// <param name="name">The resource's name; null asks whether ACLs match every name.</param>
    internal bool Contains(AclResource resource, string? name)
    {
        if (_patterns.Contains((resource, AclPattern.Literal, StandardAcl.AnyName)))
            return true;
        if (name is null)
            return false;
        return _patterns.Contains((resource, AclPattern.Literal, name))
            || _prefixLengths.Any(length =>
                length <= name.Length && _patterns.Contains((resource, AclPattern.Prefixed, name[..length]))
            );
    }
}
