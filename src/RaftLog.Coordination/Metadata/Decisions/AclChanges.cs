using System.Collections.Immutable;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Creates and deletes ACLs.</summary>
internal static class AclChanges
{
    /// <summary>The maximum number of ACLs one request may create or delete, because they are written as one log entry.</summary>
    private const int RulesPerRequestMax = 10_000;

    /// <summary>The maximum number of filter-to-ACL comparisons per request. This many take about 0.2 s on the controller's pump.</summary>
    private const long ComparisonsMax = 10_000_000;

    /// <summary>The response lists an ACL once for each filter that matches it.</summary>
    private const int MatchesMax = 5 * RulesPerRequestMax;

    private const string NoRulesYet = "ACLs are unavailable until every broker is upgraded to a release that supports them";

    /// <summary>Returns one result per ACL. An invalid ACL does not affect the others.</summary>
    public static Decision<ImmutableArray<AclCreateResult>> Create(MetadataImage image, ImmutableArray<StandardAcl> rules)
    {
        var results = ImmutableArray.CreateBuilder<AclCreateResult>(rules.Length);
        var known = image.AccessRules.ToBuilder();
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        foreach (var rule in rules)
        {
            var problem = Check(image, rule);
            results.Add(problem);
            if (problem.Error == ErrorCode.None && known.Add(rule)) records.Add(new AddAclRecord(rule));
        }

        if (records.Count <= RulesPerRequestMax) return new(records.ToImmutable(), results.MoveToImmutable());
        var tooMany = new AclCreateResult(ErrorCode.PolicyViolation, "Unable to perform excessively large batch operation.");
        return new([], [.. rules.Select(_ => tooMany)]);
    }

    /// <summary>Returns one result per filter. An ACL that matches several filters is listed in each of their results.</summary>
    public static Decision<ImmutableArray<AclDeleteResult>> Delete(MetadataImage image, ImmutableArray<StandardAclFilter> filters)
    {
        var (rules, matches) = (image.AccessRules.ToArray(), 0);
        var byName = rules.ToLookup(static rule => rule.Name, StringComparer.Ordinal);
        if (filters.Sum(filter => (long)Candidates(filter).Count()) > ComparisonsMax)
            return RejectAll($"Cannot apply more than {ComparisonsMax / rules.Length} such filters in a single delete operation.");
        var results = ImmutableArray.CreateBuilder<AclDeleteResult>(filters.Length);
        var gone = new SortedSet<StandardAcl>(StandardAcl.Order);
        foreach (var filter in filters)
        {
            var result = filter.Problem is { } problem
                ? new AclDeleteResult([], ErrorCode.InvalidRequest, problem)
                : new AclDeleteResult([.. Candidates(filter).Where(filter.Includes)]);
            matches += result.Deleted.Length;
            if (matches > MatchesMax) return RejectAll($"The filters have more than {MatchesMax} matches in total. Use fewer or narrower filters.");
            gone.UnionWith(result.Deleted);
            results.Add(result);
        }

        if (gone.Count <= RulesPerRequestMax) return new([.. gone.Select(static rule => new DeleteAclRecord(rule))], results.MoveToImmutable());

        // Reject the whole request, because a partial deletion could go unnoticed.
        return RejectAll($"Cannot remove more than {RulesPerRequestMax} acls in a single delete operation.");

        IEnumerable<StandardAcl> Candidates(StandardAclFilter filter) => filter is { Name: { } name, Pattern: not AclPattern.Match } ? byName[name] : rules;

        Decision<ImmutableArray<AclDeleteResult>> RejectAll(string message) =>
            new([], [.. Enumerable.Repeat(new AclDeleteResult([], ErrorCode.InvalidRequest, message), filters.Length)]);
    }

    private static AclCreateResult Check(MetadataImage image, StandardAcl rule)
    {
        if (image.FormatLevel < ClusterFeatures.AccessLevel) return new(ErrorCode.UnsupportedVersion, NoRulesYet);
        if (rule.Resource == AclResource.Cluster && rule.Name != StandardAcl.ClusterName) return Refused($"The only valid name for the CLUSTER resource is {StandardAcl.ClusterName}");
        if (rule.Name.Length == 0) return Refused("Invalid empty resource name");
        if (rule.Resource is not (>= AclResource.Topic and <= AclResource.User)) return Refused($"Invalid resourceType {Shout(rule.Resource, AclResource.Any)}");
        if (rule.Pattern is not (AclPattern.Literal or AclPattern.Prefixed))
            return Refused($"Invalid patternType {(rule.Pattern == AclPattern.Match ? "MATCH" : Shout(rule.Pattern, AclPattern.Any))}");
        if (rule.Operation is not (>= AclOperation.All and <= AclOperation.TwoPhaseCommit)) return Refused($"Invalid operation {Shout(rule.Operation, AclOperation.Any)}");
        if (rule.Permission is not (AclPermission.Deny or AclPermission.Allow)) return Refused($"Invalid permissionType {Shout(rule.Permission, AclPermission.Any)}");
        return rule.Principal.Contains(':', StringComparison.Ordinal)
            ? new()
            : Refused($"Could not parse principal from `{rule.Principal}` (no colon is present separating the principal type from the principal name)");
    }

    private static AclCreateResult Refused(string message) => new(ErrorCode.InvalidRequest, message);

    private static string Shout<T>(T value, T any)
        where T : struct, Enum => EqualityComparer<T>.Default.Equals(value, any) ? "ANY" : "UNKNOWN";
}
