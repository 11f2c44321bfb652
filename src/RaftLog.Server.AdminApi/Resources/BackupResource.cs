using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Backup;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the <c>backups</c> routes. All need Alter on the cluster, because a backup bypasses topic ACLs.
/// </summary>
internal static class BackupResource
{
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
                "backup/detach",
                "detachBackup",
                "Copies the records that the cluster reads from other backups to its own folder",
                json.DetachRequest,
                json.DetachReceipt,
                DetachAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/skip-lost",
                "skipLostObjects",
                "Gives up lost objects, so that consumers pass over their offsets",
                json.SkipLostRequest,
                json.BackupReceipt,
                SkipLostAsync
            ),
            .. RestoreResource.Routes(json),
        ];

    /// <param name="api">The action under which a denial is audited. A change names the action of its success.</param>
    internal static BackupCalls Authorize(ApiRequest request, ApiKey api = ApiKey.DescribeCluster)
    {
        request.Caller.RequireOnCluster(api, AclOperation.Alter);
        return request.Services.Backups;
    }

    /// <summary>Runs a change, and writes its outcome to the audit log.</summary>
    internal static async Task<T> AuditAsync<T>(
        ApiRequest request,
        ApiKey api,
        string resource,
        string? change,
        Func<Task<T>> run
    )
    {
        var outcome = ErrorCode.UnknownServerError;
        try
        {
            var result = await run();
            outcome = ErrorCode.None;
            return result;
        }
        catch (ApiException e)
        {
            outcome = e.Code;
            throw;
        }
        finally
        {
            if (change is not null)
                request.Caller.Audit(api, resource, change, outcome);
        }
    }

    private static Task<BackupList> ListAsync(ApiRequest request) =>
        Authorize(request)
            .RunAsync(async backup =>
            {
                var histories = await backup.ReadHistoriesAsync();
                var all = histories.Others.ToList();
                if (request.Image.Backup is { } own && await backup.Metadata.FindTimeAsync(own.Id) is { } timeMs)
                    all.Add(histories.Own with { TimeMs = timeMs });

                // A folder can be needed after its metadata is gone.
                var needed = all.Where(each => !histories.IsRetired(each.Id)).SelectMany(static each => each.Sources);
                all.AddRange([
                    .. needed.Except(all.Select(static each => each.Id)).Select(static id => new BackupHistory(id)),
                ]);
                return new BackupList([
                    .. from each in all
                    orderby each.TimeMs descending
                    select new BackupSummary(
                        each.Id,
                        each.TimeMs,
                        each.Id == histories.Own.Id,
                        each.Id == request.Image.Backup?.RestoredFrom,
                        each is { Problem: null, TimeMs: > 0 } ? each.UserTopics : null,
                        [.. histories.DependentsOf(each.Id).Select(static dependent => dependent.Id)],
                        histories.FindSuccessor(each)?.Id,
                        histories.FindTaker(each.Id)?.Id,
                        each.Problem,
                        each.PreviousId,
                        each.PreviousId is null ? null : each.StartedMs
                    ),
                ]);
            });

    private static Task<BackupDetail> GetAsync(ApiRequest request) =>
        Authorize(request)
            .RunAsync(async backup =>
                BackupCalls.DetailOf(
                    await BackupSurvey.ReadAsync(
                        backup,
                        request.Services.Cluster.Configs,
                        request.Name,
                        [],
                        static () => false
                    )
                )
            );

    private static Task<BackupReceipt> BackUpAsync(ApiRequest request, BackupRequest body)
    {
        var (calls, checkId) = (Authorize(request, ApiKey.AlterConfigs), request.Services.Cluster.NewTopicId());
        if (body.CheckId is { } text && !Guid.TryParse(text, out checkId))
            throw ApiException.Invalid("The field checkId is invalid. Copy it from the previous response.");

        // A request with a check id only continues a backup.
        return AuditAsync(
            request,
            ApiKey.AlterConfigs,
            "backup",
            body is { DryRun: false, CheckId: null } ? "back up" : null,
            () =>
                RunAsync(
                    request,
                    calls,
                    body.Topics,
                    body.DryRun ? null : new UploadOrder(checkId, body.VerifyChecksums)
                )
        );
    }

    private static Task<BackupReceipt> SkipLostAsync(ApiRequest request, SkipLostRequest body)
    {
        var (calls, topic) = (Authorize(request, ApiKey.DeleteRecords), RequireTopic(request, request.Name));
        if (body.Offsets.Any(static each => each is null))
            throw ApiException.Invalid("The field offsets has an empty item.");
        var skipped = body.Offsets.Select(each => new LostRange(
            new(topic.Id, each.Partition),
            each.First.Value,
            each.Last.Value + 1
        ));
        var ranges = string.Join(
            ", ",
            body.Offsets.Select(static each => $"{each.Partition}: {each.First.Value}-{each.Last.Value}")
        );
        return AuditAsync(
            request,
            ApiKey.DeleteRecords,
            topic.Name,
            body.DryRun ? null : $"skip lost offsets {ranges}",
            () => RunAsync(request, calls, [topic.Name], new UploadOrder(Skipped: body.DryRun ? null : [.. skipped]))
        );
    }

    /// <summary>Without an order, only counts the partitions.</summary>
    private static Task<BackupReceipt> RunAsync(
        ApiRequest request,
        BackupCalls calls,
        IReadOnlyList<string>? names,
        UploadOrder? order
    ) =>
        calls.RunAsync(async backup =>
        {
            var named = names?.Distinct().Select(name => RequireTopic(request, name)).ToList();
            var partitions = named?.SelectMany(
                static topic => topic.Partitions,
                static (topic, each) => new PartitionId(topic.Id, each.Index)
            );
            var verdict = order is null
                ? null
                : await backup.BackUpAsync(order with { Partitions = partitions?.ToList() }, request.Aborted);
            var image = verdict?.Image ?? request.Image;
            var topics = (named ?? image.TopicsByName.Values.Where(TieringConfigs.IsRestorable)).ToLookup(topic =>
                TieringConfigs.Of(request.Services.Cluster.Configs, image, topic).Uploads
            );
            return new BackupReceipt(
                verdict?.Id ?? image.Backup?.Id,
                topics[true].Sum(static topic => topic.Partitions.Length),
                [.. topics[false].Select(static topic => topic.Name)],
                ProblemsOf(verdict?.Incomplete ?? [], image),
                order?.CheckId.ToString()
            );
        });

    private static async Task<DetachReceipt> DetachAsync(ApiRequest request, DetachRequest body)
    {
        var (calls, backup) = (Authorize(request, ApiKey.AlterConfigs), request.Image.Backup);
        calls.RequireStore();
        if (body.DryRun || backup is not { Sources.IsEmpty: false })
            return new DetachReceipt([.. backup?.Sources ?? []], 0, []);
        var result = await AuditAsync(
            request,
            ApiKey.AlterConfigs,
            $"backup {backup.Id}",
            backup.IsDetaching ? null : "detach",
            () =>
                calls.CallAsync(
                    request.Services.Cluster.Controller,
                    new BackupStep(Detaches: true),
                    CancellationToken.None
                )
        );
        var state = result.Detach ?? throw new InvalidDataException("The response lacks the state.");
        return new DetachReceipt(state.Sources, state.Copying, ProblemsOf(state.Incomplete, request.Services.Image));
    }

    private static TopicImage RequireTopic(ApiRequest request, string? name) =>
        request.Services.Image.TopicsByName.GetValueOrDefault(name ?? "")
        ?? throw ApiException.NotFound(ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist.");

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
                var found = await new RestorePoints(
                    backup.Storage,
                    request.Name,
                    new RaftGroupId(topicId, body.Partition)
                ).FindAsync([])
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

    internal static List<BackupProblem> ProblemsOf(IEnumerable<PartitionUpload> uploads, MetadataImage image) =>
        [
            .. from upload in uploads
            let topic = image.TopicsById.GetValueOrDefault(upload.Partition.Topic)
            where topic is not null
            select new BackupProblem(
                topic.Name,
                upload.Partition.Partition,
                upload.Problem ?? "",
                upload.IsRunning,
                [
                    .. upload.Lost?.Select(each => new LostOffsets(each.Partition.Partition, each.Start, each.End - 1))
                        ?? [],
                ]
            ),
        ];
}
