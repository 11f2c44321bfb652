using System.Collections.Immutable;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>What a restore does, or would do.</summary>
/// <param name="Survey">The restored partitions.</param>
/// <param name="Unaccepted">After a dry run, the partitions whose problems would reject the restore.</param>
/// <param name="KeptDefaults">The source's topic defaults that become configs of the restored topics.</param>
internal sealed record RestoreReport(
    BackupSurvey Survey,
    IReadOnlyList<RestorePoint> Unaccepted,
    ImmutableSortedDictionary<string, string> KeptDefaults
)
{
    internal IReadOnlyList<GroupRewind> Rewinds { get; init; } = [];

    internal IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>The effect of a restore on the groups' positions.</summary>
/// <param name="Branches">The branches of the restored partitions, under their new topic ids.</param>
internal sealed record RestoredPositions(ImmutableArray<(RaftGroupId Group, Branch Branch)> Branches)
{
    /// <inheritdoc cref="RestorePlan.SafeMs"/>
    internal long SafeMs { get; init; } = long.MaxValue;

    /// <inheritdoc cref="RestorePlan.OffsetBatches"/>
    internal IReadOnlyList<(int Partition, byte[] Batch)>? OffsetBatches { get; init; }
}

/// <summary>
/// The steps that the restores of a cluster and of a topic share: copy the manifests, store the plan, publish the new
/// dependencies, and commit the topics. Runs on the controller.
/// </summary>
internal sealed class RestoreStart(ClusterBackup backup, IClusterMetadata cluster, TimeProvider time)
{
    /// <summary>The warning for a backup of a cluster that has used transactions.</summary>
    internal const string PartialTransactions =
        "A committed transaction lacks its records here if it ran after their partition's restore point. Such transactions cannot be listed.";

    private const string EarlierReleaseWarning =
        "The backup's cluster ran release 0.2.0, which deletes objects that other clusters need, and ignores a take-over."
        + " If that cluster still runs, copy the records now: raftlog cluster detach";

    private const long NonceMask = (1L << 60) - 1;

    /// <summary>
    /// A corrupt object that is not found within this time is reported by the replica that downloads it.
    /// </summary>
    private static readonly TimeSpan VerifyTime = TimeSpan.FromMinutes(2);

    private readonly long _startedAt = time.GetTimestamp();

    internal bool MayVerify() => time.GetElapsedTime(_startedAt) < VerifyTime;

    /// <summary>Describes the topic of any one of its partitions.</summary>
    internal static NewTopic NewTopicOf(RestorePoint point) =>
        new()
        {
            Name = point.Topic.Name,
            Id = point.Topic.Id,
            Partitions = point.Topic.Partitions.Length,
            ReplicationFactor = point.ReplicationFactor,
            Configs =
            [
                .. point.Topic.Configs.Select(static each => new KeyValuePair<string, string?>(each.Key, each.Value)),
            ],
        };

    /// <param name="topics">The new topics, by their ids in the backup.</param>
    /// <param name="acceptance">The accepted problems.</param>
    /// <param name="isDryRun">True to change nothing.</param>
    /// <param name="decide">Creates the topics.</param>
    /// <exception cref="BackupException">The restore is rejected, and no topic has changed.</exception>
    internal async Task<RestoreReport> RunAsync(
        BackupSurvey survey,
        OrderedDictionary<Guid, NewTopic> topics,
        RestoredPositions positions,
        Acceptance acceptance,
        bool isDryRun,
        Func<MetadataMachine, RestoreOrder, Decision<RestoreResult>> decide
    )
    {
        if (cluster.Image.CheckFormatLevel(survey.Metadata.Image.FormatLevel, "The backup") is { } tooEarly)
            throw new BackupException(ErrorCode.UnsupportedVersion, tooEarly);
        var ownId = cluster.Image.Backup?.Id ?? throw new MetadataUnavailableException(ErrorCode.NotController);
        var order = new RestoreOrder(
            [.. topics.Values],
            survey.Metadata.Defaults,
            RestorePlan.NewKey(ownId, cluster.NewTopicId()),
            [
                .. from point in survey.Partitions
                let topic = topics[point.Topic.Id].Id
                from origin in point.Origins
                select (topic, origin.BackupId, origin.Topic),
            ]
        )
        {
            Branches = positions.Branches,
            NowMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        var planned = await DecideAsync(machine => decide(machine, order) with { Records = [] });
        var report = new RestoreReport(survey, survey.FindUnaccepted(acceptance), planned.KeptDefaults)
        {
            Warnings = survey.Metadata.Image.Backup is { Revision.Number: 0 } ? [EarlierReleaseWarning] : [],
        };
        if (isDryRun)
            return report;

        survey.RequireAccepted(acceptance);
        await WritePlanAsync(survey, topics, order, ownId, positions);

        // The sources must keep the objects even if this cluster stops, or loses the store, right after its commit.
        await cluster.DecideAsync(machine => BackupDecisions.AddSources(machine.Image, order), CancellationToken.None);
        await backup.Publisher.PublishAsync(CancellationToken.None);
        await RequireHeldAsync(survey);
        await DecideAsync(machine =>
            machine.Image.Backup?.Id == ownId
                ? decide(machine, order)
                : new(
                    [],
                    planned with
                    {
                        Result = new(ErrorCode.NotController, "The cluster's backup has moved to a new folder. Retry."),
                    }
                )
        );
        BackupLog.RestoreStarted(backup.Storage.Logger, survey.Id, topics.Count);
        try
        {
            await backup.Publisher.PublishAsync(CancellationToken.None);
            return report;
        }
        catch (Exception e) when (e is ObjectStoreException or MetadataUnavailableException)
        {
            // The topics exist, so the caller must not take the restore for rejected. The controller uploads later.
            return report with
            {
                Warnings = [.. report.Warnings, $"The new metadata is not uploaded yet. {e.Message}"],
            };
        }
    }

    /// <summary>Copies the manifests into this cluster's backup, and stores the plan that lists them.</summary>
    private async Task WritePlanAsync(
        BackupSurvey survey,
        OrderedDictionary<Guid, NewTopic> topics,
        RestoreOrder order,
        string ownId,
        RestoredPositions positions
    )
    {
        var (nowMs, nonce) = (
            backup.Metadata.NowMs,
            BitConverter.ToInt64(cluster.NewTopicId().ToByteArray()) & NonceMask
        );
        var items = await Concurrently.SelectAsync(survey.Partitions, async point =>
            point.Backup is { } source
                ? RestorePlan.Item.Of(point, await source.CopyToAsync(ownId, topics[point.Topic.Id].Id, nowMs, nonce))
                : null
        );
        var plan = new RestorePlan([.. items.OfType<RestorePlan.Item>()], ownId, positions.SafeMs)
        {
            OffsetBatches = positions.OffsetBatches,
        };
        await plan.WriteAsync(backup.Storage.Client, order.Plan);
    }

    /// <summary>
    /// A backup that was taken over holds none of its objects. Its new owner may be deleting them, and notices this
    /// restore only after <see cref="RemoteStorageOptions.DeleteLease"/>.
    /// </summary>
    private async Task RequireHeldAsync(BackupSurvey survey)
    {
        if ((await backup.ReadHistoriesAsync()).FindTaker(survey.Id) is not { } taker)
            return;

        // The second half is for requests that are in flight.
        await Task.Delay(backup.Storage.Options.DeleteLease * 2, time);
        var deleted = await Concurrently.SelectAsync(survey.Partitions, async point =>
            point.Backup is { } chosen
            && await new RestorePoints(backup.Storage, survey.Id, chosen.Group).HasLostMoreAsync(chosen)
                ? point.Name
                : null
        );
        if (Array.Find(deleted, static name => name is not null) is { } partition)
            throw new BackupException(
                ErrorCode.ResourceNotFound,
                $"Backup {survey.Id} was taken over by {taker.Id}, which has just deleted objects of {partition}. Restore from {taker.Id}, or repeat the command to see what is left."
            );
    }

    private async Task<RestoreResult> DecideAsync(Func<MetadataMachine, Decision<RestoreResult>> decide)
    {
        var decided = await cluster.DecideAsync(decide, CancellationToken.None);
        return decided.Result is { Succeeded: false } failure
            ? throw new BackupException(failure.Error, failure.Message ?? failure.Error.DefaultMessage())
            : decided;
    }
}
