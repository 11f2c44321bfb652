using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Runs a leader's <see cref="BackupCheck"/> requests. A check can take hours, so its caller repeats the request, and
/// gets the same work. Thread-safe.
/// </summary>
internal sealed class RequestedBackups(LeaderTerm leader, UploadScheduler uploads)
{
    private const int RememberedMax = 4;

    private readonly Lock _lock = new();
    private readonly List<Run> _runs = [];

    internal Task<string?> RunAsync(BackupCheck check)
    {
        lock (_lock)
        {
            // A repeated request keeps its end offset. Otherwise, one transaction or another might always be open.
            var run = check.Id == Guid.Empty ? null : _runs.Find(each => each.Check.Id == check.Id);
            if (run is null)
            {
                run = new Run(check, leader.Settings.Uploads ? leader.Partition.Status.HighWatermark : Offset.Zero);
                _runs.Insert(0, run);
                if (_runs.Count > RememberedMax)
                    _runs.RemoveAt(RememberedMax);
            }

            return run.Attempt is { IsCompleted: false } running ? running : run.Attempt = AttemptAsync(run);
        }
    }

    private async Task<string?> AttemptAsync(Run run)
    {
        await Task.Yield();
        var problem = await BackUpAsync();
        if (!run.Check.VerifiesChecksums || run.HasVerified)
            return problem;
        try
        {
            await VerifyAsync();
        }
        catch (Exception e) when (e is ObjectStoreException or UploadBlockedException or InvalidDataException)
        {
            return problem ?? e.Message;
        }

        run.HasVerified = true;
        return run.FoundFault || uploads.Audit.IsDue || uploads.Problem is not null ? await BackUpAsync() : problem;

        Task<string?> BackUpAsync() =>
            uploads.BackUpAsync(run.End, row =>
                run.Check.Skipped.Any(each => each.Start <= row.Start.Offset && row.End.Offset <= each.End)
            );

        async Task VerifyAsync()
        {
            // Uploads continue meanwhile. The audit ignores a fault in an object that has left the catalog since.
            using var slot = await leader.Storage.ChecksumScans.TakeAsync();
            var objects = new RemoteObjects(leader.Storage, leader.Partition.Id, usesCache: false);
            var remaining = new Stack<RemoteObject>(leader.Source.Remote.Catalog.Rows.Reverse());
            while (remaining.TryPop(out var row))
            {
                if (!leader.IsCurrent)
                    throw new UploadBlockedException("The leader has changed.");
                try
                {
                    if (row.IsPage)
                        Array.ForEach([.. (await objects.ReadPageAsync(row)).Reverse()], remaining.Push);
                    else
                        await objects.VerifyAsync(row);
                }
                catch (ObjectStoreException e) when (e.IsBadObject)
                {
                    run.FoundFault = true;
                    uploads.Audit.Suspect(row.Start.Offset);
                }
            }
        }
    }

    private sealed record Run(BackupCheck Check, Offset End)
    {
        internal Task<string?>? Attempt { get; set; }

        internal bool HasVerified { get; set; }

        internal bool FoundFault { get; set; }
    }
}
