using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Runs the steps of a backup or restore on the leaders and the controller. The broker that received the HTTP request
/// has already authorized the caller.
/// </summary>
internal sealed class BackupCalls : IBackupPeers
{
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ControllerRetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly ClusterBackup? _backup;
    private readonly IClusterMetadata _cluster;
    private readonly RestoreTarget _target;
    private readonly TimeProvider _time;
    private readonly AdminPeerCall _peerCall;

    internal BackupCalls(
        ClusterBackup? backup,
        IClusterMetadata cluster,
        RestoreTarget target,
        IPeerCalls peers,
        PeerCallDispatcher calls,
        TimeProvider time
    )
    {
        (_backup, _cluster, _target, _time) = (backup, cluster, target, time);
        _peerCall = new AdminPeerCall(PeerCallKind.Backup, RespondAsync, cluster.SelfId, peers, time);
        _peerCall.Register(calls);
        backup?.Peers = this;
    }

    /// <inheritdoc/>
    public async Task<PublishedBackup> PublishAsync(CancellationToken cancellationToken)
    {
        var started = _time.GetTimestamp();
        while (true)
        {
            try
            {
                return await PublishOnceAsync(cancellationToken);
            }
            catch (ApiException e)
                when (e.Code is ErrorCode.NotController or ErrorCode.BrokerNotAvailable or ErrorCode.RequestTimedOut
                    && _time.GetElapsedTime(started) < ControllerTimeout
                )
            {
                await Task.Delay(ControllerRetryDelay, _time, cancellationToken);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PartitionUpload>> UploadAsync(
        NodeId broker,
        PublishedBackup backup,
        UploadOrder order,
        CancellationToken cancellationToken
    )
    {
        var step = new BackupStep(
            BackupId: backup.Id,
            MetadataTimeMs: backup.TimeMs,
            Revision: backup.Revision,
            Upload: order
        );
        try
        {
            return (await CallAsync(broker, step, cancellationToken)).Uploads ?? [];
        }
        catch (ApiException e)
        {
            throw new BackupException(e.Code, e.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<BrokerProgress?> ReadProgressAsync(NodeId broker, CancellationToken cancellationToken)
    {
        try
        {
            return (
                await SendAsync(broker, new BackupStep(ReadsProgress: true), ProgressTimeout, cancellationToken)
            ).Progress;
        }
        catch (ApiException)
        {
            return null;
        }
    }

    /// <exception cref="ApiException">This broker has no object store.</exception>
    internal ClusterBackup RequireStore() =>
        _backup
        ?? throw new ApiException(
            StatusCodes.Status409Conflict,
            ErrorCode.InvalidConfig,
            $"Broker {_cluster.SelfId} has no object store. Set tiering.url on every broker."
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
    internal Task<BackupStepResult> CallAsync(NodeId broker, BackupStep step, CancellationToken cancellationToken) =>
        SendAsync(broker, step, AdminContract.BackupTimeout, cancellationToken);

    private async Task<PublishedBackup> PublishOnceAsync(CancellationToken cancellationToken)
    {
        var result = await CallAsync(_cluster.Controller, new BackupStep(UploadsMetadata: true), cancellationToken);
        var published = new PublishedBackup(result.BackupId ?? "", result.MetadataTimeMs ?? 0, result.Revision);
        return await RequireStore().Folder.WaitForMetadataAsync(published.IsKnownTo)
            ? published
            : throw new ApiException(
                StatusCodes.Status409Conflict,
                ErrorCode.NotController,
                $"The metadata of broker {_cluster.SelfId} is behind the controller's. Retry, or use another broker."
            );
    }

    private async Task<BackupStepResult> SendAsync(
        NodeId broker,
        BackupStep step,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (broker.IsNone)
            throw ApiException.Of(
                ErrorCode.NotController,
                "No controller is available",
                "check the brokers with 'raftlog cluster health'."
            );
        var response = await _peerCall.SendAsync(
            broker,
            JsonSerializer.SerializeToUtf8Bytes(step, PeerJson.Default.BackupStep),
            timeout,
            cancellationToken
        );
        var result = JsonSerializer.Deserialize(response.Span, PeerJson.Default.BackupStepResult)
            ?? throw new InvalidDataException("The response is null.");
        return result.Failure is var (status, code, message) ? throw new ApiException(status, code, message) : result;
    }

    private async Task<ReadOnlyMemory<byte>> RespondAsync(ReadOnlyMemory<byte> call)
    {
        var step = JsonSerializer.Deserialize(call.Span, PeerJson.Default.BackupStep)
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

        return JsonSerializer.SerializeToUtf8Bytes(result, PeerJson.Default.BackupStepResult);
    }

    private async Task<BackupStepResult> HandleAsync(ClusterBackup backup, BackupStep step)
    {
        switch (step)
        {
            case { RestoreFrom: { } id, Restore: { } request }:
                var order = new ClusterRestoreOrder(
                    id,
                    request.ExcludedTopics ?? [],
                    request.Accept ?? [],
                    request.TakeOver,
                    request.KeepPositions,
                    request.DryRun
                );
                return ResultOf(await new ClusterRestore(backup, _cluster, _target, _time).RunAsync(order));
            case { TopicRestore: { } topic }:
                return ResultOf(await new TopicRestore(backup, _cluster, _time).RunAsync(topic));
            case { Detaches: true }:
                return new BackupStepResult(Detach: await backup.DetachAsync(CancellationToken.None));
            case { ReadsProgress: true }:
                return new BackupStepResult(Progress: backup.Leaders.ReadProgress());
            case { UploadsMetadata: true }:
                var own = await backup.Publisher.PublishAsync(CancellationToken.None);
                return new BackupStepResult(BackupId: own.Id, MetadataTimeMs: own.TimeMs, Revision: own.Revision);
            default:
                var published = new PublishedBackup(step.BackupId ?? "", step.MetadataTimeMs ?? 0, step.Revision);
                return new BackupStepResult(Uploads: await backup.Leaders.UploadAsync(published, step.Upload ?? new()));
        }

        BackupStepResult ResultOf(RestoreReport? report) =>
            new(
                Revision: _cluster.Image.Backup?.Revision.Number ?? 0,
                Restore: ReceiptOf(report, _cluster.Image.Brokers.Count) with
                {
                    KeepsOffsets = true,
                }
            );
    }

    internal static BackupDetail DetailOf(BackupSurvey survey) =>
        new(
            survey.Id,
            survey.Metadata.TimeMs,
            survey.Metadata.Image.Users.Count,
            survey.Metadata.Image.Acls.Count,
            Array.ConvertAll(survey.Partitions, static point => new BackupPartition(
                point.Topic.Name,
                point.Topic.Id.ToKafkaString(),
                point.Index,
                point.ReplicationFactor,
                point.Backup?.TimeMs,
                point.Backup?.StartOffset.Value ?? 0,
                point.Backup?.EndOffset.Value ?? 0,
                point.Backup?.PendingRecords ?? 0,
                point.Backup?.Bytes ?? 0,
                point.Problems
            )),
            survey.Problems
        );

    private static RestoreReceipt ReceiptOf(RestoreReport? report, int brokers) =>
        report is null
            ? new(IsApplied: false, brokers, Contents: null)
            : new(
                IsApplied: false,
                brokers,
                DetailOf(report.Survey),
                [
                    .. report.Unaccepted.Select(static each => new BackupProblem(
                        each.Topic.Name,
                        each.Index,
                        string.Join(' ', each.Problems)
                    )),
                ],
                report.KeptDefaults,
                [
                    .. report.Rewinds.Select(static each => new RestoreRewind(
                        each.Group,
                        each.Topic,
                        each.Partition,
                        each.From,
                        each.To,
                        each.Reason
                    )),
                ],
                report.Warnings
            );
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
    long? MetadataTimeMs = null,
    long Revision = 0,
    UploadOrder? Upload = null,
    bool ReadsProgress = false,
    TopicRestoreOrder? TopicRestore = null,
    bool Detaches = false
);

/// <summary>The response of <see cref="PeerCallKind.Backup"/>. Parts that were not requested are null.</summary>
internal sealed record BackupStepResult(
    BackupStepFailure? Failure = null,
    string? BackupId = null,
    IReadOnlyList<PartitionUpload>? Uploads = null,
    long? MetadataTimeMs = null,
    long Revision = 0,
    BrokerProgress? Progress = null,
    RestoreReceipt? Restore = null,
    DetachState? Detach = null
);

/// <summary>An <see cref="ApiException"/> on another broker.</summary>
internal sealed record BackupStepFailure(int Status, ErrorCode Code, string Message);
