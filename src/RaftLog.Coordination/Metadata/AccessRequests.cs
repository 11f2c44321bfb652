using System.Collections.Immutable;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>The ACL filter of a DescribeAcls or DeleteAcls request.</summary>
/// <param name="Resource">The resource type; <see cref="AclResource.Any"/> for all.</param>
/// <param name="Pattern">
/// The pattern type; <see cref="AclPattern.Any"/> for all, <see cref="AclPattern.Match"/> for every pattern that
/// matches the name.
/// </param>
/// <param name="Name">The name; null for all.</param>
/// <param name="Principal">The principal, matched exactly; null for all.</param>
/// <param name="Host">The host, matched exactly; null for all.</param>
/// <param name="Operation">The operation, matched exactly; <see cref="AclOperation.Any"/> for all.</param>
/// <param name="Permission">The permission; <see cref="AclPermission.Any"/> for both.</param>
public sealed record StandardAclFilter(
    AclResource Resource,
    AclPattern Pattern,
    string? Name,
    string? Principal,
    string? Host,
    AclOperation Operation,
    AclPermission Permission
)
{
    /// <summary>Kafka's error message for an invalid filter; null if the filter is valid.</summary>
    public string? Problem
    {
        get
        {
            var isPatternKnown =
                Resource is >= AclResource.Any and <= AclResource.User
                && Pattern is >= AclPattern.Any and <= AclPattern.Prefixed;
            if (!isPatternKnown)
                return "Unknown patternFilter.";
            var isEntryKnown =
                Operation is >= AclOperation.Any and <= AclOperation.TwoPhaseCommit
                && Permission is >= AclPermission.Any and <= AclPermission.Allow;
            return isEntryKnown ? null : "Unknown entryFilter.";
        }
    }

    /// <summary>True if the filter matches the ACL.</summary>
    public bool Includes(StandardAcl rule) =>
        (Resource == AclResource.Any || Resource == rule.Resource)
        && IncludesName(rule)
        && (Principal is null || Principal == rule.Principal)
        && (Host is null || Host == rule.Host)
        && (Operation == AclOperation.Any || Operation == rule.Operation)
        && (Permission == AclPermission.Any || Permission == rule.Permission);

    private bool IncludesName(StandardAcl rule)
    {
        if (Pattern is not (AclPattern.Any or AclPattern.Match) && Pattern != rule.Pattern)
            return false;
        if (Name is null || Name == rule.Name)
            return true;
        if (Pattern != AclPattern.Match)
            return false;
        return rule.Pattern == AclPattern.Prefixed
            ? Name.StartsWith(rule.Name, StringComparison.Ordinal)
            : rule.Name == StandardAcl.AnyName;
    }
}

/// <summary>The result of creating one ACL.</summary>
/// <param name="Error">The error code; <see cref="ErrorCode.None"/> if the ACL was created or already existed.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record AclCreateResult(ErrorCode Error = ErrorCode.None, string? Message = null);

/// <summary>The result of one DeleteAcls filter.</summary>
/// <param name="Deleted">The deleted ACLs.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why nothing was deleted.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record AclDeleteResult(
    ImmutableArray<StandardAcl> Deleted,
    ErrorCode Error = ErrorCode.None,
    string? Message = null
);
