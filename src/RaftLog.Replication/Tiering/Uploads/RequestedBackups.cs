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

    /// <summary>Limits how often one request uploads a partition again to a store that corrupts every object.</summary>
    private const int RepairsMax = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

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
                var end = leader.Settings.Uploads ? leader.Partition.Status.HighWatermark : Offset.Zero;
                run = new Run(check, end, leader.Storage.Time.GetTimestamp());
                _runs.Insert(0, run);
                if (_runs.Count > RememberedMax)
                    _runs.RemoveAt(RememberedMax);
            }

            return run.Attempt is { IsCompleted: false } running ? running : run.Attempt = AttemptAsync(run);
        }
    }

    /// <summary>Every upload is followed by a verification, so a success covers the replacements too.</summary>
    private async Task<string?> AttemptAsync(Run run)
    {
        await Task.Yield();
        await AwaitTransactionsAsync(run);
        for (var isFirst = true; ; isFirst = false)
        {
            var problem = await uploads.BackUpAsync(run.End, run.Skips);
            if (!run.Check.VerifiesChecksums)
                return problem;
            List<RemoteObject> bad;
            try
            {
                bad = await VerifyAsync(run);
            }
            catch (Exception e) when (e is ObjectStoreException or UploadBlockedException or InvalidDataException)
            {
                return problem ?? e.Message;
            }

            if (bad.Count > 0 && ++run.Repairs > RepairsMax)
                return problem
                    ?? ObjectStoreException
                        .BrokenContract(
                            $"returns corrupt objects even after a repair, such as {bad[0].KeyIn(leader.Partition.Id)}"
                        )
                        .Message;
            bad.ForEach(row => uploads.Audit.Suspect(row.Start.Offset));

            // The first verification may take hours, in which the leader can find other faults.
            if (bad.Count == 0 && !(isFirst && (uploads.Audit.IsDue || uploads.Problem is not null)))
                return problem ?? uploads.Audit.Loss;
        }
    }

    private async Task AwaitTransactionsAsync(Run run)
    {
        while (
            leader.IsCurrent
            && leader.Partition.Status.LastStableOffset < run.End
            && leader.Storage.Time.GetElapsedTime(run.StartedAt) < run.Check.TransactionWait
        )
            await Task.Delay(PollInterval, leader.Storage.Time);
    }

    /// <summary>Reads the objects that the run has not verified. Returns the bad ones that no audit reports.</summary>
    private async Task<List<RemoteObject>> VerifyAsync(Run run)
    {
        // Uploads continue meanwhile. The audit ignores a fault in an object that has left the catalog since.
        using var slot = await leader.Storage.ChecksumScans.TakeAsync();
        var objects = new RemoteObjects(leader.Storage, leader.Partition.Id, usesCache: false);
        var remaining = new Stack<RemoteObject>(
            uploads.ManifestRows.Union(leader.Source.Remote.Catalog.Rows).Reverse()
        );
        List<RemoteObject> bad = [];
        while (remaining.TryPop(out var row))
        {
            if (!leader.IsCurrent)
                throw new UploadBlockedException("The leader has changed.");
            try
            {
                if (row.IsPage)
                {
                    Array.ForEach([.. (await objects.ReadPageAsync(row)).Reverse()], remaining.Push);
                }
                else if (!run.Verified.Contains((row.Start.Index, row.Nonce)))
                {
                    await objects.VerifyAsync(row);
                    run.Verified.Add((row.Start.Index, row.Nonce));
                }
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                bad.Add(row);
            }
        }

        return [.. bad.Except(uploads.Audit.Lost.Select(static each => each.Row))];
    }

    private sealed record Run(BackupCheck Check, Offset End, long StartedAt)
    {
        internal Task<string?>? Attempt { get; set; }

        /// <summary>The data objects that were read back. A replacement has another nonce.</summary>
        internal HashSet<(LogIndex Start, long Nonce)> Verified { get; } = [];

        internal int Repairs { get; set; }

        internal bool Skips(RemoteObject row) =>
            Check.Skipped.Any(each => each.Start <= row.Start.Offset && row.End.Offset <= each.End);
    }
}
