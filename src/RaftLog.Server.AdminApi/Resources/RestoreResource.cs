using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the routes that restore a cluster or a topic. They are authorized as the backups are.</summary>
internal static class RestoreResource
{
    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Post(
                "backups/{backup}/restore",
                "restoreBackup",
                "Fills an empty cluster from a backup",
                json.RestoreRequest,
                json.RestoreReceipt,
                RestoreClusterAsync
            ),
            ApiRoute.Post(
                "backups/{backup}/restore-topic",
                "restoreTopic",
                "Adds one topic of a backup to the running cluster",
                json.TopicRestoreRequest,
                json.RestoreReceipt,
                RestoreTopicAsync
            ),
            ApiRoute.Get(
                "backup/restores",
                "getRestores",
                "Lists the restored partitions that are not available yet",
                json.RestoreProgress,
                GetProgressAsync
            ),
        ];

    private static Task<RestoreReceipt> RestoreClusterAsync(ApiRequest request, RestoreRequest body)
    {
        var calls = BackupResource.Authorize(request, ApiKey.CreateTopics);
        if (body.ExcludedTopics?.Any(string.IsNullOrEmpty) == true)
            throw ApiException.Invalid("The field excludedTopics has an empty item. Each item must be a topic name.");
        var change = body.TakeOver ? "restore and take over" : "restore";
        return StartAsync(
            request,
            calls,
            new BackupStep(RestoreFrom: request.Name, Restore: body),
            body.DryRun ? null : change
        );
    }

    private static async Task<RestoreReceipt> RestoreTopicAsync(ApiRequest request, TopicRestoreRequest body)
    {
        var (calls, topicId) = (BackupResource.Authorize(request, ApiKey.CreateTopics), Guid.Empty);
        if (body.TopicId is { } text && !KafkaUuid.TryParse(text, out topicId))
            throw ApiException.Invalid(
                $"The topic id '{text}' is invalid. It has 22 characters, as the backup lists it."
            );
        if (body.Before is < 0 || body.Before > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            throw ApiException.Invalid("The field before must be a time in Unix milliseconds.");
        var order = new TopicRestoreOrder(
            request.Name,
            body.Topic,
            body.NewName ?? body.Topic,
            body.Configs ?? new Dictionary<string, string>(),
            body.Accept ?? [],
            body.TopicId is null ? null : topicId,
            body.Before,
            body.Replace,
            body.DryRun
        );
        var change = $"restore topic {order.Topic} as {order.NewName}{(order.Replaces ? ", replacing it" : "")}";
        var receipt = await StartAsync(
            request,
            calls,
            new BackupStep(TopicRestore: order),
            body.DryRun ? null : change
        );
        if (body.DryRun)
            return receipt;
        try
        {
            var restore = new TopicRestore(calls.RequireStore(), request.Services.Cluster, request.Services.Time);
            return receipt with { ShareGroups = await restore.ReadShareGroupsAsync(order.NewName) };
        }
        catch (ObjectStoreException)
        {
            // The topic exists, so the caller must not take the restore for rejected.
            return receipt;
        }
    }

    /// <summary>Runs a restore on the controller. Without a description of its change, it is a dry run.</summary>
    private static Task<RestoreReceipt> StartAsync(
        ApiRequest request,
        BackupCalls calls,
        BackupStep step,
        string? change
    ) => BackupResource.AuditAsync(request, ApiKey.CreateTopics, $"backup {request.Name}", change, () => calls.RunAsync(
                async backup =>
                {
                    // Wait for the controller even if the caller disconnects, so that the audit log has the outcome.
                    var result = await calls.CallAsync(
                        request.Services.Cluster.Controller,
                        step,
                        CancellationToken.None
                    );
                    var receipt = result.Restore ?? throw new InvalidDataException("The response lacks the receipt.");

                    // The caller's next request to this broker must see the restored topics.
                    while (!await backup.Folder.WaitForMetadataAsync(known => known.Revision.Number >= result.Revision))
                    {
                        if (request.Aborted.IsCancellationRequested)
                            break;
                    }

                    return receipt with
                    {
                        IsApplied = change is not null,
                    };
                }
            ));

    private static Task<RestoreProgress> GetProgressAsync(ApiRequest request) =>
        BackupResource
            .Authorize(request)
            .RunAsync(async backup =>
            {
                var brokers = await backup.Progress.AskAsync(request.Aborted);
                var failures = brokers
                    .SelectMany(static broker => broker.FailedRestores)
                    .ToLookup(static each => each.Partition);
                var led = brokers
                    .SelectMany(static broker => broker.Leaders, static (_, each) => each.Partition)
                    .ToHashSet();
                var image = request.Services.Image;
                var waiting =
                    from topic in image.TopicsByName.Values
                    from partition in topic.Partitions
                    where !partition.State.IsReported && image.Backup?.PlanOf(topic.Id, partition.Index) is not null
                    let id = new PartitionId(topic.Id, partition.Index)
                    where !led.Contains(id)
                    orderby failures.Contains(id) descending
                    select failures[id].MinBy(static each => each.IsRunning)
                        ?? new PartitionUpload(
                            id,
                            "A majority of the replicas has to be created first.",
                            IsRunning: true
                        );
                return new RestoreProgress(BackupResource.ProblemsOf(waiting, image));
            });
}
