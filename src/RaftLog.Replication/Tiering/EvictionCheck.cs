using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// Lets a replica evict only the records whose objects this broker can read. The catalog proves only that the objects
/// were in the leader's store, which a wrong <c>tiering.url</c> makes a different store. Thread-safe.
/// </summary>
internal sealed class EvictionCheck(
    PublishedPartition partition,
    PartitionLog log,
    RemoteState state,
    ILogTrimmer trims,
    RemoteStorage storage
)
{
    private Task _check = Task.CompletedTask;

    private long _failedAt;
    private volatile string? _problem;

    /// <summary>The reason that the replica keeps segments that it should evict; null if there is none.</summary>
    internal string? Problem => Next < state.EvictableEnd ? _problem : null;

    private Offset Next => Offset.Max(trims.VerifiedEnd, Offset.Max(partition.Status.LogStartOffset, log.FirstOffset));

    /// <summary>Starts a check if an eviction waits for one. Called only by maintenance.</summary>
    internal void Tick()
    {
        if (
            Next < state.EvictableEnd
            && _check.IsCompleted
            && storage.AcceptsReads
            && (_problem is null || storage.Time.GetElapsedTime(_failedAt) >= storage.Options.RequestTimeout)
        )
            _check = CheckAsync();
    }

    private async Task CheckAsync()
    {
        await Task.Yield();
        using var slot = await storage.EvictionChecks.TakeAsync();
        var (end, objects) = (state.EvictableEnd, new RemoteObjects(storage, partition.Id, usesCache: false));
        try
        {
            await foreach (var row in objects.WalkAsync(state.Catalog.Rows, row => row.Overlaps(Next, end)))
            {
                await objects.ReadFooterAsync(row);
                trims.VerifiedEnd = Offset.Min(row.End.Offset, end);
            }

            _problem = null;
        }
        catch (Exception e) when (e is ObjectStoreException { IsBadObject: true } or InvalidDataException)
        {
            if (_problem is null)
                TieringLog.EvictionBlocked(storage.Logger, partition.Name, e.Message);
            _failedAt = storage.Time.GetTimestamp();
            _problem = $"Eviction is blocked. {e.Message} Check that all brokers have the same tiering.url.";
        }
        catch (ObjectStoreException)
        {
            // The store's client reports the outage, and the check continues after it.
        }

        trims.PostDropSegments();
    }
}
