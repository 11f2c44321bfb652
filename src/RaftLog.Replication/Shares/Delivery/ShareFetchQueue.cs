using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Serves one group's fetches from one partition in arrival order. Only one fetch reads at a time, because concurrent
/// fetches would read the same records. A share session has one fetch at a time, which bounds the queue. Pump only.
/// </summary>
internal sealed class ShareFetchQueue(ShareLeader leader, GroupDelivery group)
{
    /// <summary>Redeliveries are scattered over the log, so one fetch may need several reads.</summary>
    private const int ReadsMax = 64;
    private const int RetainedBytesMax = 8 << 20;
    private const int ReadBytesMin = 16 << 10;

    /// <summary>A waiting fetch delays its other partitions, and the acknowledgements on its connection.</summary>
    private static readonly TimeSpan StoreWaitMax = TimeSpan.FromMilliseconds(250);

    private readonly Queue<(ShareFetch Fetch, ShareReply Reply)> _fetches = new();
    private readonly List<(IShareWaiter Waiter, Acquisition Probe)> _waiters = [];
    private long _recordBytes = 1024;
    private bool _skipsEvicted;

    internal bool IsEmpty => _fetches.Count == 0 && _waiters.Count == 0;

    /// <summary>Local records are delivered even while the object store is slow or down.</summary>
    private Offset ReadableStart => _skipsEvicted ? leader.Log.Store.FirstOffset : Offset.Zero;

    internal void Add(ShareFetch fetch, ShareReply reply)
    {
        _fetches.Enqueue((fetch, reply));
        if (_fetches.Count == 1)
            Serve();
    }

    /// <summary>Wakes the long polls that could now acquire a record.</summary>
    internal void WakeWaiters()
    {
        if (_fetches.Count > 0)
            return;
        var end = ReadableEnd();
        for (var i = 0; i < _waiters.Count && group.State.FirstUndelivered < end; i++)
        {
            _waiters[i].Probe.Position = ReadableStart;
            if (FindNext(_waiters[i].Probe, end) is null)
                continue;
            Wake(_waiters[i].Waiter);
            _waiters.RemoveAt(i--);
        }
    }

    internal void Close()
    {
        while (_fetches.TryDequeue(out var queued))
            queued.Reply.Send(ShareResult.NotLeader);
        _waiters.ForEach(parked => Wake(parked.Waiter));
        _waiters.Clear();
    }

    private void Wake(IShareWaiter waiter) => leader.Shares.ReplyTo(_ => waiter.Wake()).Send();

    private Offset ReadableEnd() =>
        group.State.Settings.OnlyStable
            ? leader.Partition.Status.LastStableOffset
            : leader.Partition.Status.HighWatermark;

    private ShareRange? FindNext(Acquisition records, Offset end) =>
        group.MayDeliver && group.State.FindNext(records) is { } next && next.First < end ? next : null;

    private void Serve()
    {
        while (_fetches.TryPeek(out var next) && !TryStartRead(next.Fetch))
            Complete(ErrorCode.None);
    }

    private bool TryStartRead(ShareFetch fetch)
    {
        var records = fetch.Records;
        records.Position = Offset.Max(records.Position, ReadableStart);
        var isFull = records.Remaining == 0 || (fetch.RemainingBytes <= 0 && !records.IsResponseEmpty);
        if (
            isFull
            || fetch.Reads >= ReadsMax
            || fetch.RetainedBytes > RetainedBytesMax
            || FindNext(records, ReadableEnd()) is not { } next
        )
            return false;

        // Read about as much as the fetch can acquire, and more while it passes aborted or scheduled records.
        var bytes =
            (Math.Min(next.Count, records.Remaining) * _recordBytes) + (ReadBytesMin << Math.Min(fetch.EmptyReads, 6));
        var settings = group.State.Settings;
        var query = new ShareReadQuery(
            next.First,
            (int)Math.Max(1, Math.Min(bytes, fetch.RemainingBytes)),
            settings.OnlyStable,
            settings.SchedulesByHeader,
            StoreWaitMax
        );
        records.Position = next.First;
        fetch.Reads++;
        leader.Reader.Read(query, read => group.Post(() => ReadCompleted(fetch, read), read.Batches));
        return true;
    }

    private void ReadCompleted(ShareFetch fetch, ShareRead read)
    {
        var records = fetch.Records;
        var before = records.Count;
        if (read.StorePause is { } pause)
            _ = SkipEvictedAsync(pause);
        if (
            read is { Batches: { } lease, Runs: { } runs }
            && (records.IsResponseEmpty || lease.TotalBytes <= fetch.RemainingBytes)
        )
        {
            _recordBytes = 1 + (lease.TotalBytes / (lease.EndOffset - lease.FirstOffset));
            group.State.Acquire(records, runs);
            if (records.Count > before)
            {
                fetch.Retain(lease);
                group.State.Unsent.Add(records);
            }
        }
        else if (read.Error != ErrorCode.OffsetOutOfRange && !CanSkip(read, records))
        {
            // An offset is out of range only after a concurrent trim. The next read then starts at the new log start.
            Complete(before > 0 ? ErrorCode.None : read.Error);
        }

        if (records.Count == before)
            read.Batches?.Dispose();
        Serve();
    }

    /// <summary>True if the object store has not served a read, and the fetch can acquire local records.</summary>
    private bool CanSkip(in ShareRead read, Acquisition records)
    {
        records.Position = Offset.Max(records.Position, ReadableStart);
        return read.StorePause is not null && FindNext(records, ReadableEnd()) is not null;
    }

    private async Task SkipEvictedAsync(Task pause)
    {
        _skipsEvicted = true;
        await pause.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        group.Post(() => _skipsEvicted = false);
    }

    private void Complete(ErrorCode error)
    {
        var (fetch, reply) = _fetches.Dequeue();

        if (fetch.Records.Count == 0 || leader.Reads.HasLease)
            Send(fetch, reply, new ShareResult(error));
        else
            SendWhenConfirmed(fetch, reply);
        if (error != ErrorCode.None || !fetch.Records.IsResponseEmpty || fetch.Waiter is not { } waiter)
            return;
        _waiters.RemoveAll(parked => parked.Waiter == waiter || !parked.Waiter.IsWaiting);
        var probe = new Acquisition(fetch.Records.Member, 1, completesBatches: false, isFirstInResponse: true)
        {
            HeldElsewhere = fetch.Records.HeldElsewhere,
        };
        _waiters.Add((waiter, probe));
    }

    private void Send(ShareFetch fetch, ShareReply reply, ShareResult result)
    {
        group.State.Unsent.Remove(fetch.Records);
        reply.Send(result);
    }

    /// <summary>Keeps a deposed leader from delivering records that were accepted on its successor.</summary>
    private void SendWhenConfirmed(ShareFetch fetch, ShareReply reply) =>
        leader.Reads.Confirm(confirmed =>
        {
            if (confirmed is null)
                leader.Shares.Undo(fetch);
            Send(
                fetch,
                reply,
                confirmed is not null && leader.Log.Term == leader.Term ? default : ShareResult.NotLeader
            );
        });
}
