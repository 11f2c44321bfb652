using RaftLog.Client.Admin;
using RaftLog.Client.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Detects that a list of topics may be incomplete. Brokers silently omit the topics that the user may not describe,
/// but reject a request for such a name whether or not the topic exists.
/// </summary>
internal static class HiddenTopics
{
    private const int NamesPerRequest = 1000;

    /// <summary>Asks for a name that only wildcard ACLs match, and for the names in the readable ACLs.</summary>
    internal static async Task<bool> ArePossibleAsync(Invocation run, AdminClient admin)
    {
        var acls = await BestEffortQuery.RunAsync(run, "the ACLs", ct =>
            admin.ListAclsAsync(ct: ct).ToListAsync(ct).AsTask()
        );
        var names =
            from acl in acls ?? []
            where acl.Resource == AclResource.Topic && !ClusterResources.IsReserved(acl.Name)
            select acl.Name;
        var calls = new AdminCalls(admin.Client);
        foreach (var chunk in names.Prepend($"raftlog-export-{Guid.NewGuid():N}").Distinct().Chunk(NamesPerRequest))
        {
            var response = await calls.ReadAnyAsync<MetadataRequest, MetadataResponse>(
                calls.NewDeadline("Listing topics"),
                ClusterMetadata.RequestFor(chunk, mayCreate: false),
                static _ => null,
                run.Token
            );
            if (response.Topics.Exists(static topic => topic.ErrorCode == ErrorCode.TopicAuthorizationFailed))
                return true;
        }

        return false;
    }
}
