using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Models;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Runs the steps of a backup or restore on the leaders and the controller. The broker that received the HTTP request
/// has already authorized the caller.
/// </summary>
internal sealed class BackupCalls
{
    internal static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>The time for which a broker waits for its uploads. They continue afterwards.</summary>
    internal static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(2);

    private readonly ClusterBackup? _backup;
    private readonly IClusterMetadata _cluster;
    private readonly string? _auditTopic;
    private readonly AdminPeerCall _peerCall;

    internal BackupCalls(
        ClusterBackup? backup,
        IClusterMetadata cluster,
        string? auditTopic,
        IPeerCalls peers,
        PeerCallDispatcher calls,
        TimeProvider time
    )
    {
        (_backup, _cluster, _auditTopic) = (backup, cluster, auditTopic);
        _peerCall = new AdminPeerCall(PeerCallKind.Backup, RespondAsync, cluster.SelfId, peers, time);
        _peerCall.Register(calls);
    }

    /// <exception cref="ApiException">This broker has no object store.</exception>
    internal ClusterBackup RequireStore() =>
        _backup
        ?? throw new ApiException(
            StatusCodes.Status409Conflict,
            ErrorCode.InvalidConfig,
            $"Broker {_cluster.SelfId} has no object store. Set tiering.url on every broker."
        );

    internal static BackupDetail DetailOf(BackupSurvey survey) =>
        new(
            survey.Id,
            survey.TimeMs,
            survey.Image.Users.Count,
            survey.Image.Acls.Count,
            Array.ConvertAll(survey.Partitions, static item => new BackupPartition(
                item.Topic.Name,
                item.Topic.Id.ToKafkaString(),
                item.Index,
                item.Topic.ReplicationFactor,
                item.Backup?.TimeMs,
                item.Backup?.StartOffset.Value ?? 0,
                item.Backup?.EndOffset.Value ?? 0,
                item.Backup?.PendingRecords ?? 0,
                item.Backup?.Bytes ?? 0,
                item.Problems
            )),
            survey.Problems
        );

    /// <summary>Runs work on this broker's object store, and translates its failures.</summary>
    /// <exception cref="ApiException">The work failed.</exception>
    internal async Task<T> RunAsync<T>(Func<ClusterBackup, Task<T>> work)
    {
        try
        {
            return await work(RequireStore());
        }
        catch (BackupException e)
        {
            throw new ApiException(
                e.Error == ErrorCode.ResourceNotFound ? StatusCodes.Status404NotFound : StatusCodes.Status409Conflict,
                e.Error,
                e.Message
            );
        }
        catch (ObjectStoreException e)
        {
            throw ApiException.Of(ErrorCode.KafkaStorageError, "The object store failed", e.Message);
        }
        catch (Exception e) when (e is InvalidDataException or MetadataFormatException)
        {
            throw new ApiException(
                StatusCodes.Status409Conflict,
                ErrorCode.UnsupportedVersion,
                $"{e.Message} Use the release that wrote the backup."
            );
        }
        catch (MetadataUnavailableException e)
        {
            throw ApiException.Of(e.Error, "The controller is changing");
        }
    }

    /// <exception cref="ApiException">The broker does not respond, or the step failed.</exception>
    internal async Task<BackupStepResult> CallAsync(NodeId broker, BackupStep step, CancellationToken cancellationToken)
    {
        if (broker.IsNone)
            throw ApiException.Of(
                ErrorCode.NotController,
                "No controller is available",
                "check the brokers with 'raftlog cluster health'."
            );
        var response = await _peerCall.SendAsync(
            broker,
            JsonSerializer.SerializeToUtf8Bytes(step, ApiJson.Default.BackupStep),
            Timeout,
            cancellationToken
        );
        var result = JsonSerializer.Deserialize(response.Span, ApiJson.Default.BackupStepResult)
            ?? throw new InvalidDataException("The response is null.");
        return result.Failure is var (status, code, message) ? throw new ApiException(status, code, message) : result;
    }

    private async Task<ReadOnlyMemory<byte>> RespondAsync(ReadOnlyMemory<byte> call)
    {
        var step = JsonSerializer.Deserialize(call.Span, ApiJson.Default.BackupStep)
            ?? throw new InvalidDataException("The request is null.");
        BackupStepResult result;
        try
        {
            result = await RunAsync(backup => HandleAsync(backup, step));
        }
        catch (ApiException e)
        {
            result = new BackupStepResult(Failure: new(e.Status, e.Code, e.Message));
        }

        return JsonSerializer.SerializeToUtf8Bytes(result, ApiJson.Default.BackupStepResult);
    }

    private async Task<BackupStepResult> HandleAsync(ClusterBackup backup, BackupStep step)
    {
        if (step is { RestoreFrom: { } id, Restore: { } restore })
        {
            var survey = await new ClusterRestore(backup, _cluster, _auditTopic).RunAsync(
                id,
                restore.ExcludedTopics ?? [],
                restore.TakeOver,
                restore.DryRun,
                CancellationToken.None
            );
            return new BackupStepResult(Restored: survey is null ? null : DetailOf(survey));
        }

        if (step.UploadsMetadata)
        {
            var own = await backup.UploadMetadataAsync(CancellationToken.None);
            return new BackupStepResult(BackupId: own, MetadataTimeMs: await backup.Metadata.FindTimeAsync(own));
        }

        if (
            step is { BackupId: { } backupId, MetadataTimeMs: { } timeMs }
            && (await backup.Metadata.FindTimeAsync(backupId) ?? 0) < timeMs
        )
            throw new BackupException(
                ErrorCode.InvalidConfig,
                $"The object store of broker {_cluster.SelfId} lacks the metadata that the controller has just uploaded. Check that all brokers have the same tiering.url and tiering.endpoint."
            );
        var uploads = await backup.BackUpPartitionsAsync(UploadTimeout);
        return new BackupStepResult(
            Uploads: Array.ConvertAll(uploads, static each => new PartitionUpload(
                PartitionId.Of(each.Group),
                each.Problem
            ))
        );
    }
}

/// <summary>
/// The request of <see cref="PeerCallKind.Backup"/>. By default, the receiver uploads the partitions that it leads. It
/// first checks that its store has the backup's metadata of the given time, and so is the controller's store.
/// </summary>
internal sealed record BackupStep(
    bool UploadsMetadata = false,
    string? RestoreFrom = null,
    RestoreRequest? Restore = null,
    string? BackupId = null,
    long? MetadataTimeMs = null
);

/// <summary>The response of <see cref="PeerCallKind.Backup"/>. Parts that were not requested are null.</summary>
internal sealed record BackupStepResult(
    BackupStepFailure? Failure = null,
    string? BackupId = null,
    IReadOnlyList<PartitionUpload>? Uploads = null,
    BackupDetail? Restored = null,
    long? MetadataTimeMs = null
);

/// <summary>An <see cref="ApiException"/> on another broker.</summary>
internal sealed record BackupStepFailure(int Status, ErrorCode Code, string Message);

/// <summary>The outcome of one partition's upload. The problem is null after a success.</summary>
internal sealed record PartitionUpload(PartitionId Partition, string? Problem);
