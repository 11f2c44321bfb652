using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Writing;

/// <summary>
/// One log's state in the fsync scheduler (<see cref="FsyncScheduler"/>). Tracks whether the log is low-volume
/// and splits large writes into slices. Owned by the log's writer.
/// </summary>
/// <remarks>
/// A slice may end within an entry, and syncing a slice acknowledges nothing. A crash between slices leaves an ordinary
/// torn tail.
/// </remarks>
/// <param name="scheduler">The scheduler; null if fair fsync scheduling is off.</param>
/// <param name="options">
/// The log's options. A <c>quorum-memory</c> log bypasses the scheduler, because no request waits for its fsyncs.
/// </param>
/// <param name="sync">Syncs the active file.</param>
internal sealed class LogFsyncPacer(FsyncScheduler? scheduler, LiveOptions options, Action sync)
{
    /// <summary>
    /// A log is low-volume if no fsync within <c>LowVolumeAfter</c> has covered more than this many bytes.
    /// </summary>
    private const int LowVolumeBytesMax = 64 << 10;
    private static readonly TimeSpan LowVolumeAfter = TimeSpan.FromSeconds(1);

    private long _unsyncedBytes;
    private TimeSpan _lowVolumeFrom;

    /// <summary>True while backlogs are written in slices.</summary>
    public bool IsSliced => SliceBytes != long.MaxValue;

    /// <summary>True when a sync now would cover most of a slice.</summary>
    public bool IsSliceNearlyFull => _unsyncedBytes > SliceBytes / 2;

    /// <summary>
    /// True if the log recently had a large fsync. This distinguishes a backlog from one large batch among small
    /// batches. This property is also read while no flush is running.
    /// </summary>
    public bool IsHighVolume => Scheduler?.Now < _lowVolumeFrom;

    /// <summary>True if the log's fsyncs currently have priority over backlogs.</summary>
    public bool IsLowVolume => options.Current.HasFsyncPriority && !IsHighVolume;

    private FsyncScheduler? Scheduler => options.Current.SyncMode == SyncMode.Durable ? scheduler : null;

    private long SliceBytes => Scheduler?.SliceBytes ?? long.MaxValue;

    /// <summary>
    /// Writes the pieces consecutively. A large write is split into equal slices, and all but the last slice are
    /// synced.
    /// </summary>
    public void Write(IDiskFile file, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position, long entryBytes)
    {
        var slices = (long)Math.Round((double)entryBytes / SliceBytes);
        if (slices > 1)
        {
            WriteSlices(file, pieces, position, slices, (int)(entryBytes / slices));
            return;
        }

        if (pieces.Count == 1)
            file.Write(pieces[0].Span, position);
        else
            file.Write(pieces, position);
        _unsyncedBytes += entryBytes;
    }

    /// <summary>See <see cref="IDiskFile.WriteDirect"/>. Not for a log whose writes are sliced.</summary>
    public void WriteDirect(IDiskFile file, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position, long entryBytes)
    {
        file.WriteDirect(pieces, position);
        _unsyncedBytes += entryBytes;
    }

    /// <summary>Records that no request waits for an fsync of the data written so far.</summary>
    public void RecordDurableInWal() => _unsyncedBytes = 0;

    /// <summary>Syncs the written data when the scheduler allows it.</summary>
    public void Sync()
    {
        var (bytes, isSlice) = (_unsyncedBytes, IsSliceNearlyFull);
        _unsyncedBytes = 0;
        if (Scheduler is not { } shared || bytes == 0)
        {
            sync();
            return;
        }

        if (isSlice)
            shared.WaitForLowVolumeSyncs();
        var began = shared.Now;
        if (bytes > LowVolumeBytesMax)
            _lowVolumeFrom = began + LowVolumeAfter;
        var isLowVolume = began >= _lowVolumeFrom && options.Current.HasFsyncPriority;
        if (isLowVolume)
            shared.BeginLowVolumeSync();
        try
        {
            sync();
        }
        finally
        {
            if (isLowVolume)
                shared.EndLowVolumeSync(began);
            else if (isSlice)
                shared.RecordSliceDuration(shared.Now - began);
        }
    }

    private void WriteSlices(
        IDiskFile file,
        IReadOnlyList<ReadOnlyMemory<byte>> pieces,
        long position,
        long slices,
        int sliceBytes
    )
    {
        List<ReadOnlyMemory<byte>> slice = [];
        var bytes = 0;
        foreach (var piece in pieces)
        {
            var rest = piece;
            for (; slices > 1 && bytes + rest.Length > sliceBytes; slices--)
            {
                slice.Add(rest[..(sliceBytes - bytes)]);
                rest = rest[(sliceBytes - bytes)..];
                file.Write(slice, position);
                _unsyncedBytes += sliceBytes;
                Sync();
                slice.Clear();
                (position, bytes) = (position + sliceBytes, 0);
            }

            slice.Add(rest);
            bytes += rest.Length;
        }

        file.Write(slice, position);
        _unsyncedBytes += bytes;
    }
}
