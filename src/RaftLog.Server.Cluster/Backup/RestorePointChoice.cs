using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Chooses the manifest from which a partition is restored, and judges the result.</summary>
internal sealed class RestorePointChoice(RemoteStorage storage, string backupId, BackedUpMetadata metadata)
{
    private const long MarginMs = 60_000;

    /// <summary>Only manifests up to this time count, in Unix ms; null for the newest state.</summary>
    internal long? BeforeMs { get; init; }

    /// <summary>Returns true while there is time to verify the checksums of the topics that are downloaded.</summary>
    internal Func<bool> MayVerify { get; init; } = static () => false;

    private long IntervalMs => metadata.Progress?.IntervalMs ?? (long)storage.Options.UploadInterval.TotalMilliseconds;

    /// <summary>A working cluster has uploaded the records that were committed before this time.</summary>
    private long ExpectedCompleteMs => metadata.TimeMs - IntervalMs - MarginMs;

    internal async Task<RestorePoint> ChooseAsync(RestorePoint point)
    {
        var group = point.Topic.GroupOf(point.Index);
        var (points, corrupt) = (new RestorePoints(storage, backupId, group), new List<string>());
        List<PartitionBackup> incomplete = [];
        PartitionBackup? complete = null;
        await foreach (var manifest in points.ReadAsync(corrupt).Where(each => !(each.TimeMs > BeforeMs)))
        {
            var found = await points.CheckAsync(manifest, () => point.Downloads && MayVerify());
            if (found.Loss is null)
            {
                complete = found;
                break;
            }

            incomplete.Add(found);
        }

        point = point with
        {
            Problems = corrupt,
            Origins = points.Origins,
            HasBadObjects = corrupt.Count > 0 || incomplete.Count > 0,
        };
        return incomplete.Count > 0 ? ChooseDespiteLoss(point, incomplete, complete)
            : complete is not null
                ? WithAgeProblems(point with { Backup = complete }, complete, hasCorruptSuccessor: corrupt.Count > 0)
            : BeforeMs is { } beforeMs
                ? point.WithProblem(
                    $"No manifest from before {Format(beforeMs)} is left, so the partition is restored empty.{metadata.PreviousFolderHint}"
                )
            : point.IsUploaded || corrupt.Count > 0
                ? point.WithProblem(
                    $"The backup has no manifest of the partition, so it is restored empty.{metadata.PreviousFolderHint}"
                )
            : point;
    }

    private static string Format(long timeMs) => DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(timeMs));

    /// <summary>
    /// Falls back to the complete manifest if only the last upload is incomplete, as in a bucket that is a replica.
    /// Otherwise, a gap costs fewer records, but in a compacted topic it would bring back old values.
    /// </summary>
    private RestorePoint ChooseDespiteLoss(
        RestorePoint point,
        List<PartitionBackup> incomplete,
        PartitionBackup? complete
    )
    {
        var (newest, isLastUpload) = (
            incomplete[0],
            incomplete is [var only] && only.TimeMs >= (BeforeMs ?? ExpectedCompleteMs)
        );
        if (complete is null || complete.EndOffset <= complete.StartOffset || !(isLastUpload || point.Downloads))
            return point.WithProblem($"{newest.Loss} A restore skips those offsets.") with
            {
                Backup = newest,
                CompleteMs = CompleteMsOf(newest),
            };

        var fallback =
            $"{newest.Loss} A restore falls back to the manifest of {Format(complete.TimeMs)}, which ends at offset {complete.EndOffset} instead of {newest.EndOffset}.";
        return point.WithProblem(fallback) with
        {
            Backup = complete,
            CompleteMs = complete.CompleteMs,
            NeedsAcceptance = !isLastUpload || point.Problems.Count > 0,
        };
    }

    private RestorePoint WithAgeProblems(RestorePoint point, PartitionBackup backup, bool hasCorruptSuccessor)
    {
        var recorded = metadata.Progress?.Of(backup.Group);
        if (BeforeMs is not null || !point.IsUploaded)
            return point with { CompleteMs = backup.CompleteMs };

        // After an unclean election, a newer manifest can end earlier.
        var isSuperseded =
            recorded?.EndOffset > backup.EndOffset.Value
            && recorded?.CompleteMs is { } ms
            && (ms == 0 || ms >= backup.CompleteMs);
        if (isSuperseded || (hasCorruptSuccessor && recorded is null))
            return point.WithProblem(
                $"The newest manifest is lost. The one of {Format(backup.TimeMs)} ends at offset {backup.EndOffset}"
                    + (recorded is { EndOffset: var end } ? $" instead of {end}." : ".")
            ) with
            {
                CompleteMs = backup.CompleteMs,
            };

        // A transaction that is open during one upload waits for the next.
        point = point with { CompleteMs = CompleteMsOf(backup) };
        return point.CompleteMs < ExpectedCompleteMs - IntervalMs
            ? point.WithProblem(
                $"Its uploads had stopped: records after {Format(Math.Max(point.CompleteMs, 0))} may be missing."
            )
            : point;
    }

    /// <summary>Without a recorded progress, an old manifest is taken for that of an idle partition.</summary>
    private long CompleteMsOf(PartitionBackup backup) =>
        Math.Max(
            backup.CompleteMs,
            metadata.Progress?.Of(backup.Group) switch
            {
                null => backup.PendingRecords == 0 ? ExpectedCompleteMs : 0,
                { } recorded => recorded.EndOffset <= backup.EndOffset.Value ? recorded.CompleteMs : 0,
            }
        );
}
