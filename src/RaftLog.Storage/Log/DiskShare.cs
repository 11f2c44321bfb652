using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// One log's part in the <see cref="DiskTurns"/>: whether it is a modest one, and where its writes are cut into slices. The writer's own.
/// </summary>
/// <remarks>
/// A slice may end within an entry. Its sync promises nothing by itself: a crash after it leaves a torn tail, as one in the middle of any write does.
/// </remarks>
/// <param name="turns">Null where the disk is not shared out.</param>
/// <param name="options">A log that acknowledges from memory takes no part: nobody waits for its syncs.</param>
/// <param name="sync">Syncs the active file.</param>
internal sealed class DiskShare(DiskTurns? turns, LiveOptions options, Action sync)
{
    /// <summary>A log is modest when none of its syncs has covered more than this for a while.</summary>
    private const int ModestBytesMax = 64 << 10;
    private static readonly TimeSpan ModestAfter = TimeSpan.FromSeconds(1);

    private long _unsyncedBytes;
    private TimeSpan _modestFrom;

    /// <summary>True while backlogs are written in slices.</summary>
    public bool IsSliced => SliceBytes != long.MaxValue;

    /// <summary>True when a sync now would cover most of a slice.</summary>
    public bool IsSliceNearlyFull => _unsyncedBytes > SliceBytes / 2;

    /// <summary>True when the log has lately synced much at once: one large batch among small ones is no backlog. Also asked between flushes.</summary>
    public bool IsHeavy => Turns?.Now < _modestFrom;

    private DiskTurns? Turns => options.Current.SyncMode == SyncMode.Durable ? turns : null;

    private long SliceBytes => Turns?.SliceBytes ?? long.MaxValue;

    /// <summary>Writes pieces back to back. What is more than a slice is cut into equal ones, and all but the last are synced.</summary>
    public void Write(IDiskFile file, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position, long entryBytes)
    {
        var slices = (long)Math.Round((double)entryBytes / SliceBytes);
        if (slices > 1)
        {
            WriteSlices(file, pieces, position, slices, (int)(entryBytes / slices));
            return;
        }

        if (pieces.Count == 1) file.Write(pieces[0].Span, position);
        else file.Write(pieces, position);
        _unsyncedBytes += entryBytes;
    }

    /// <summary>Syncs what was written, in its turn.</summary>
    public void Sync()
    {
        var (bytes, isSlice) = (_unsyncedBytes, IsSliceNearlyFull);
        _unsyncedBytes = 0;
        if (Turns is not { } shared || bytes == 0)
        {
            sync();
            return;
        }

        if (isSlice) shared.GiveWay();
        var began = shared.Now;
        if (bytes > ModestBytesMax) _modestFrom = began + ModestAfter;
        var isModest = began >= _modestFrom && options.Current.HasRightOfWay;
        if (isModest) shared.BeginModest();
        try
        {
            sync();
        }
        finally
        {
            if (isModest) shared.EndModest(began);
            else if (isSlice) shared.SliceTook(shared.Now - began);
        }
    }

    private void WriteSlices(IDiskFile file, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position, long slices, int sliceBytes)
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
