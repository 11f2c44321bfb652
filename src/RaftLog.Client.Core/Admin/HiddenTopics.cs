using RaftLog.Client.Metadata;

namespace RaftLog.Client.Admin;

/// <summary>
/// Detects that a list of topics may be incomplete. Brokers silently omit the topics that the user may not describe,
/// but reject a request for such a name whether or not the topic exists.
/// </summary>
internal static class HiddenTopics
{
    private const int NamesPerRequest = 1000;

    /// <summary>
    /// Returns those of the patterns, and of the names in the readable ACLs, that the user may not describe.
    /// </summary>
    /// <param name="calls">The cluster.</param>
    /// <param name="patterns">Topic names, in which <c>*</c> stands for any text.</param>
    /// <param name="matters">Selects the names to ask for.</param>
    /// <param name="ct">Cancels the wait.</param>
    internal static async Task<List<string>> FindAsync(
        AdminCalls calls,
        IEnumerable<string> patterns,
        Func<string, bool> matters,
        CancellationToken ct
    )
    {
        var anyText = $"raftlog-probe-{Guid.NewGuid():N}";
        var names = patterns
            .Concat(await ReadAclNamesAsync(calls, ct).ConfigureAwait(false))
            .Select(each => each.Replace("*", anyText, StringComparison.Ordinal));
        List<string> denied = [];
        foreach (var chunk in names.Distinct().Where(matters).Chunk(NamesPerRequest))
        {
            var response = await calls
                .ReadAnyAsync<MetadataRequest, MetadataResponse>(
                    calls.NewDeadline("Listing topics"),
                    ClusterMetadata.RequestFor(chunk, mayCreate: false),
                    static _ => null,
                    ct
                )
                .ConfigureAwait(false);
            denied.AddRange(
                from topic in response.Topics
                where topic.ErrorCode == ErrorCode.TopicAuthorizationFailed
                select $"{topic.Name}".Replace(anyText, "*", StringComparison.Ordinal)
            );
        }

        return denied;
    }

    /// <summary>Returns nothing if the cluster has no authorizer, or the user may not list its ACLs.</summary>
    private static async Task<IEnumerable<string>> ReadAclNamesAsync(AdminCalls calls, CancellationToken ct)
    {
        var request = new DescribeAclsRequest
        {
            ResourceTypeFilter = (sbyte)AclResource.Topic,
            ResourceNameFilter = null,
            PatternTypeFilter = (sbyte)AclPattern.Any,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = (sbyte)AclOperation.Any,
            PermissionType = (sbyte)AclPermission.Any,
        };
        try
        {
            var response = await calls
                .ReadAnyAsync<DescribeAclsRequest, DescribeAclsResponse>(
                    calls.NewDeadline("Listing ACLs"),
                    request,
                    static _ => null,
                    ct
                )
                .ConfigureAwait(false);
            return response.Resources.Select(static each =>
                each.ResourceName + (each.PatternType == (sbyte)AclPattern.Prefixed ? "*" : "")
            );
        }
        catch (RaftLogException)
        {
            // Some brokers and proxies lack the API.
            return [];
        }
    }
}
