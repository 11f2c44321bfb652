using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Admin.Redrive;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Runs the redrive of <c>raftlog queue redrive</c> for a share group, with the caller's ACLs.</summary>
internal static class RedriveResource
{
    internal static async Task<RedriveReceipt> RunAsync(ApiRequest request, RedriveRequest wanted)
    {
        if (wanted.Count is < 1 or > RedriveRequest.CountMax)
            throw ApiException.Invalid(
                $"The count is {wanted.Count}. It must be from 1 to {RedriveRequest.CountMax}. Repeat the request for more letters, or use raftlog queue redrive."
            );
        var group = await DescribedGroup.FindAsync(request);
        var letters = DeadLetterTopic
            .ListAll(request.Image, request.Services.Cluster.Configs)
            .FirstOrDefault(each => each.Group == request.Name);
        if (group.Type != ShareGroupQueries.Type || letters is null)
            throw ApiException.Conflict(
                ErrorCode.InvalidRequest,
                $"Group '{request.Name}' is no share group with a dead-letter topic. For a hosted handler, use raftlog queue redrive --dead-letters."
            );
        request.Caller.Require(ApiKey.Fetch, AclOperation.Read, AclResource.Topic, letters.Name);
        if (letters.Partitions.Count == 0)
            return new(!wanted.DryRun, 0, [], []);

        var cluster = new CallerRedriveCluster(request);
        var redrive = new DeadLetterRedrive(cluster, request.Name, letters.Name)
        {
            Selection = new([], [], [], null, null, wanted.Reason is "" ? null : wanted.Reason),
            Sources = wanted.Discard
                ? null
                : new(
                    cluster,
                    SourceTopicsOf(request),
                    group.Queues.Keys.Select(static each => each.Topic).ToHashSet(),
                    allowsRecreated: false
                ),
        };
        try
        {
            var report = wanted.DryRun
                ? await redrive.PreviewAsync(wanted.Count)
                : await ApplyAsync(request, redrive, letters, wanted);
            return new(!wanted.DryRun, report.Finished, report.Reasons, cluster.Warnings);
        }
        catch (RedriveException e)
        {
            throw ApiException.Conflict(ErrorCode.InvalidRequest, $"{e.Message} {e.Reason} {e.Advice}");
        }
    }

    private static Task<RedriveReport> ApplyAsync(
        ApiRequest request,
        DeadLetterRedrive redrive,
        DeadLetterTopic letters,
        RedriveRequest wanted
    )
    {
        request.Caller.Require(ApiKey.OffsetCommit, AclOperation.Read, AclResource.Group, letters.RedriveGroup);
        return redrive.RunAsync(wanted.Count, request.Services.Random.NewGuid(), () =>
            throw ApiException.Conflict(
                ErrorCode.UnreleasedInstanceId,
                $"Nothing was sent, because another redrive of group '{request.Name}' is running. A killed run blocks until its session expires, by default after 45 s."
            )
        );
    }

    private static Dictionary<string, SourceTopic> SourceTopicsOf(ApiRequest request) =>
        request
            .Image.TopicsByName.Values.Where(topic => request.Caller.CanDescribeTopic(topic.Name))
            .ToDictionary(
                static topic => topic.Name,
                topic => new SourceTopic(
                    topic.Id,
                    [.. topic.Partitions.Select(each => !Leaders.Of(request, topic.GroupOf(each.Index)).IsNone)]
                )
            );
}
