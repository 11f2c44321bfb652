using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Writing;

/// <summary>Syncs a <c>quorum-memory</c> log in the background, concurrently with appends.</summary>
internal sealed class BackgroundSync(LogWriter writer, IoLock flushGate) : IFlushable
{
    public FlushPriority Priority => FlushPriority.Background;

    public long BacklogBytes => 0;

    public bool Flush()
    {
        SyncPoint? point;
        using (flushGate.EnterScope())
            point = writer.BeginSync();
        if (point is null)
            return false;
        writer.SyncInBackground(point);
        using (flushGate.EnterScope())
            writer.EndSync(point);
        return writer.BackgroundSyncIsDue;
    }
}
