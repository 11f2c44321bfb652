using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Creates and deletes ACLs.</summary>
internal static class AclChanges
{
    /// <summary>
    /// The maximum number of ACLs one request may create or delete, because they are written as one log entry.
    /// </summary>
    private const int AclsPerRequestMax = 10_000;

    /// <summary>
    /// The maximum number of filter-to-ACL comparisons per request. This many comparisons take about 0.2 s on the
    /// controller's pump.
    /// </summary>
    private const long ComparisonsMax = 10_000_000;

    /// <summary>
    /// The maximum total number of matches in one DeleteAcls request. This limits the size of the response, which lists
    /// an ACL once for each filter that matches it.
    /// </summary>
    private const int MatchesMax = 5 * AclsPerRequestMax;

    /// <summary>Returns one result per ACL. An invalid ACL does not affect the others.</summary>
    public static Decision<ImmutableArray<AclCreateResult>> Create(
        MetadataImage image,
        ImmutableArray<StandardAcl> acls
    )
    {
        var results = ImmutableArray.CreateBuilder<AclCreateResult>(acls.Length);
        var known = image.Acls.ToBuilder();
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        foreach (var acl in acls)
        {
            var problem = Check(acl);
            results.Add(problem);
            if (problem.Error == ErrorCode.None && known.Add(acl))
                records.Add(new AddAclRecord(acl));
        }

        if (records.Count <= AclsPerRequestMax)
            return new(records.ToImmutable(), results.MoveToImmutable());
        var tooMany = new AclCreateResult(
            ErrorCode.PolicyViolation,
            "Unable to perform excessively large batch operation."
        );
        return new([], [.. acls.Select(_ => tooMany)]);
    }

    /// <summary>
    /// Returns one result per filter. An ACL that matches several filters is listed in each of their results.
    /// </summary>
    public static Decision<ImmutableArray<AclDeleteResult>> Delete(
        MetadataImage image,
        ImmutableArray<StandardAclFilter> filters
    )
    {
        var (acls, matches) = (image.Acls.ToArray(), 0);
        var byName = acls.ToLookup(static acl => acl.Name, StringComparer.Ordinal);
        if (filters.Sum(filter => (long)Candidates(filter).Count()) > ComparisonsMax)
            return RejectAll(
                $"Cannot apply more than {ComparisonsMax / acls.Length} such filters in a single delete operation."
            );
        var results = ImmutableArray.CreateBuilder<AclDeleteResult>(filters.Length);
        var gone = new SortedSet<StandardAcl>(StandardAcl.Order);
        foreach (var filter in filters)
        {
            var result = filter.Problem is { } problem
                ? new AclDeleteResult([], ErrorCode.InvalidRequest, problem)
                : new AclDeleteResult([.. Candidates(filter).Where(filter.Includes)]);
            matches += result.Deleted.Length;
            if (matches > MatchesMax)
                return RejectAll(
                    $"The filters have more than {MatchesMax} matches in total. Use fewer or narrower filters."
                );
            gone.UnionWith(result.Deleted);
            results.Add(result);
        }

        if (gone.Count <= AclsPerRequestMax)
            return new([.. gone.Select(static acl => new DeleteAclRecord(acl))], results.MoveToImmutable());

        // Reject the whole request, because a partial deletion could go unnoticed.
        return RejectAll($"Cannot remove more than {AclsPerRequestMax} acls in a single delete operation.");

        IEnumerable<StandardAcl> Candidates(StandardAclFilter filter) =>
            filter is { Name: { } name, Pattern: not AclPattern.Match } ? byName[name] : acls;

        Decision<ImmutableArray<AclDeleteResult>> RejectAll(string message) =>
            new([], [.. Enumerable.Repeat(new AclDeleteResult([], ErrorCode.InvalidRequest, message), filters.Length)]);
    }

    private static AclCreateResult Check(StandardAcl acl)
    {
        if (acl.Resource == AclResource.Cluster && acl.Name != StandardAcl.ClusterName)
            return Rejected($"The only valid name for the CLUSTER resource is {StandardAcl.ClusterName}");
        if (acl.Name.Length == 0)
            return Rejected("Invalid empty resource name");
        if (acl.Resource is not (>= AclResource.Topic and <= AclResource.User))
            return Rejected($"Invalid resourceType {KafkaEnumName(acl.Resource, AclResource.Any)}");
        if (acl.Pattern is not (AclPattern.Literal or AclPattern.Prefixed))
            return Rejected(
                $"Invalid patternType {(acl.Pattern == AclPattern.Match ? "MATCH" : KafkaEnumName(acl.Pattern, AclPattern.Any))}"
            );
        if (acl.Operation is not (>= AclOperation.All and <= AclOperation.TwoPhaseCommit))
            return Rejected($"Invalid operation {KafkaEnumName(acl.Operation, AclOperation.Any)}");
        if (acl.Permission is not (AclPermission.Deny or AclPermission.Allow))
            return Rejected($"Invalid permissionType {KafkaEnumName(acl.Permission, AclPermission.Any)}");
        return acl.Principal.Contains(':', StringComparison.Ordinal)
            ? new()
            : Rejected(
                $"Could not parse principal from `{acl.Principal}` (no colon is present separating the principal type from the principal name)"
            );
    }

    private static AclCreateResult Rejected(string message) => new(ErrorCode.InvalidRequest, message);

    private static string KafkaEnumName<T>(T value, T any)
        where T : struct, Enum => EqualityComparer<T>.Default.Equals(value, any) ? "ANY" : "UNKNOWN";
}
