using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Models;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>backups</c> routes. All need Alter on the cluster, because a backup bypasses topic ACLs.
/// </summary>
internal static class BackupResource
{
    /// <summary>
    /// A backup is repeated for this long, to outlast elections and transactions that are about to end.
    /// </summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan VerifyTime = TimeSpan.FromSeconds(20);

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get("backups", "listBackups", "Lists the backups in the object store", json.BackupList, ListAsync),
            ApiRoute.Post(
                "backups",
                "backUp",
                "Uploads all committed records and the metadata now",
                json.BackupRequest,
                json.BackupReceipt,
                BackUpAsync
            ),
            ApiRoute.Get(
                "backups/{backup}",
                "getBackup",
                "Reads what a backup contains, and checks that its objects exist",
                json.BackupDetail,
                GetAsync
            ) with
            {
                IsBulk = true,
            },
            ApiRoute.Post(
                "backups/{backup}/verify",
                "verifyBackup",
                "Reads a partition of a backup, and verifies its checksums",
                json.VerifyRequest,
                json.VerifyReceipt,
                VerifyAsync
            ),
            ApiRoute.Post(
                "backups/{backup}/restore",
                "restoreBackup",
                "Fills an empty cluster from a backup",
                json.RestoreRequest,
                json.RestoreReceipt,
                RestoreAsync
            ),
        ];

    private static Task<BackupList> ListAsync(ApiRequest request) =>
        Authorize(request)
            .RunAsync(async backup =>
            {
                var (found, own) = (await backup.Metadata.ListAsync(), request.Services.Image.Backup);
                return new BackupList(
                    found.ConvertAll(each => new BackupSummary(
                        each.Id,
                        each.TimeMs,
                        each.Id == own?.Id,
                        each.Id == own?.RestoredFrom
                    ))
                );
            });

    private static Task<BackupDetail> GetAsync(ApiRequest request) =>
        Authorize(request)
            .RunAsync(async backup =>
                BackupCalls.DetailOf(await BackupSurvey.ReadAsync(backup, request.Name, [], request.Aborted))
            );

    private static async Task<BackupReceipt> BackUpAsync(ApiRequest request, BackupRequest body)
    {
        var (calls, cluster, time) = (Authorize(request), request.Services.Cluster, request.Services.Time);
        calls.RequireStore();
        var metadata = body.DryRun
            ? null
            : await calls.CallAsync(cluster.Controller, new BackupStep(UploadsMetadata: true), request.Aborted);
        var id = metadata?.BackupId ?? request.Image.Backup?.Id;
        var step = new BackupStep(BackupId: id, MetadataTimeMs: metadata?.MetadataTimeMs);
        var image = cluster.Image;
        var topics = image
            .TopicsByName.Values.Where(TieringConfigs.IsRestorable)
            .ToLookup(topic => TieringConfigs.Of(cluster.Configs, image, topic).Uploads);
        var pending = topics[true]
            .SelectMany(static topic => topic.Partitions, static (topic, partition) => (Topic: topic, partition.Index))
            .ToDictionary(
                static each => each.Topic.GroupOf(each.Index),
                static each => new BackupProblem(each.Topic.Name, each.Index, "The partition has no reachable leader.")
            );
        var receipt = new BackupReceipt(id, pending.Count, [.. topics[false].Select(static topic => topic.Name)], []);
        if (body.DryRun)
            return receipt;

        await UploadAsync(request, step, pending);
        for (var started = time.GetTimestamp(); pending.Count > 0 && time.GetElapsedTime(started) < RetryTime; )
        {
            await Task.Delay(RetryDelay, time, request.Aborted);
            await UploadAsync(request, step, pending);
        }

        return receipt with
        {
            Incomplete = [.. pending.Values],
        };
    }

    /// <summary>
    /// Asks every broker to upload. Removes the complete partitions, and updates the problems of the others.
    /// </summary>
    private static async Task UploadAsync(
        ApiRequest request,
        BackupStep step,
        Dictionary<RaftGroupId, BackupProblem> pending
    )
    {
        var image = request.Services.Image;
        var calls = image
            .Brokers.Values.Where(static broker => !broker.IsFenced)
            .ToDictionary(
                static broker => broker.Id,
                broker => request.Services.Backups.CallAsync(broker.Id, step, request.Aborted)
            );
        foreach (var (broker, call) in calls)
        {
            try
            {
                foreach (var upload in (await call).Uploads ?? [])
                    Report(upload.Partition.Group, upload.Problem);
            }
            catch (ApiException e)
            {
                foreach (
                    var group in pending
                        .Keys.Where(group =>
                            image.TryGetPartition(group, out var partition) && partition.Leader == broker
                        )
                        .ToList()
                )
                    Report(group, e.Message);
            }
        }

        void Report(RaftGroupId group, string? problem)
        {
            if (problem is null)
                pending.Remove(group);
            else if (pending.TryGetValue(group, out var known))
                pending[group] = known with { Problem = problem };
        }
    }

    private static Task<VerifyReceipt> VerifyAsync(ApiRequest request, VerifyRequest body) =>
        Authorize(request)
            .RunAsync(async backup =>
            {
                if (
                    !KafkaUuid.TryParse(body.TopicId, out var topicId)
                    || body.Partition < 0
                    || !MetadataBackups.IsId(request.Name)
                )
                    throw ApiException.Invalid(
                        "The backup id, topicId or partition is invalid. Copy them from the contents of the backup."
                    );
                var found = (
                    await PartitionBackup.FindAsync(
                        backup.Storage,
                        request.Name,
                        new RaftGroupId(topicId, body.Partition),
                        []
                    )
                ).Backup
                    ?? throw ApiException.NotFound(
                        ErrorCode.ResourceNotFound,
                        $"Backup {request.Name} has no manifest for partition {body.Partition} of topic id {body.TopicId}."
                    );
                var (time, problems) = (request.Services.Time, new List<string>());
                var started = time.GetTimestamp();
                var (bytes, next) = await found.VerifyAsync(
                    new Offset(body.FromOffset?.Value ?? 0),
                    () => time.GetElapsedTime(started) < VerifyTime && !request.Aborted.IsCancellationRequested,
                    problems
                );
                return new VerifyReceipt(bytes, next?.Value, problems);
            });

    private static async Task<RestoreReceipt> RestoreAsync(ApiRequest request, RestoreRequest body)
    {
        var (calls, outcome) = (Authorize(request), ErrorCode.UnknownServerError);
        if (body.ExcludedTopics?.Any(string.IsNullOrEmpty) == true)
            throw ApiException.Invalid("The field excludedTopics has an empty item. Each item must be a topic name.");
        try
        {
            // Wait for the controller even if the caller disconnects, so that the audit log has the outcome.
            var result = await calls.CallAsync(
                request.Services.Cluster.Controller,
                new BackupStep(RestoreFrom: request.Name, Restore: body),
                CancellationToken.None
            );
            outcome = ErrorCode.None;

            // The caller's next request to this broker must see the restored topics.
            while (!body.DryRun && request.Services.Image.Backup?.RestoredFrom is null)
                await Task.Delay(RetryDelay, request.Services.Time, request.Aborted);
            return new RestoreReceipt(!body.DryRun, request.Image.Brokers.Count, result.Restored);
        }
        catch (ApiException e)
        {
            outcome = e.Code;
            throw;
        }
        finally
        {
            if (!body.DryRun)
                request.Caller.Audit(
                    ApiKey.CreateTopics,
                    $"backup {request.Name}",
                    body.TakeOver ? "restore and take over" : "restore",
                    outcome
                );
        }
    }

    private static BackupCalls Authorize(ApiRequest request)
    {
        request.Caller.Require(
            ApiKey.DescribeCluster,
            AclOperation.Alter,
            AclResource.Cluster,
            IAuthorizer.ClusterName
        );
        return request.Services.Backups;
    }
}
