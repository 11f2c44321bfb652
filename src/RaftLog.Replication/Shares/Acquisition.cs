using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>The limits of one member's fetch from one partition, and the records that it has acquired so far.</summary>
/// <param name="member">The member id.</param>
/// <param name="recordsMax">The number of records wanted.</param>
/// <param name="completesBatches">True to exceed that number in order to complete a batch.</param>
/// <param name="isFirstInResponse">False if the response already has records of another partition.</param>
public sealed class Acquisition(string member, int recordsMax, bool completesBatches, bool isFirstInResponse)
{
    private readonly List<ShareRange> _ranges = [];
    private readonly List<ReadOnlyMemory<byte>> _batches = [];
    private int _halvings;

    /// <summary>The locked ranges, in offset order.</summary>
    public IReadOnlyList<ShareRange> Ranges => _ranges;

    /// <summary>The whole batches that contain the locked ranges.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Batches => _batches;

    /// <summary>The number of locked records.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the batches.</summary>
    public int Bytes { get; private set; }

    /// <summary>True for a record's last delivery. The response must contain no other record.</summary>
    public bool IsLastDelivery { get; private set; }

    internal string Member => member;

    /// <summary>Only offsets at or above this offset may be added, because a response is in offset order.</summary>
    internal Offset Position { get; set; }

    internal bool IsResponseEmpty => isFirstInResponse && Count == 0;

    /// <summary>The number of records still wanted.</summary>
    internal int Remaining => IsLastDelivery ? 0 : Math.Max(0, Math.Max(1, recordsMax >> _halvings) - Count);

    /// <summary>
    /// Returns how many records of a range may be added. Late redeliveries shrink and the last delivery goes alone, so
    /// that a record which crashes its consumer does not use up its neighbours' attempts (KAFKA-17541).
    /// </summary>
    internal long Admit(in ShareRange range, ReadOnlyMemory<byte> batch, ShareSettings settings)
    {
        if (IsLastDelivery)
            return 0;
        if (settings.IsBeforeLastDelivery(range))
        {
            IsLastDelivery = true;
            return 1;
        }

        var shrinksFrom = Math.Max(2, (settings.DeliveryCountLimit + 1) / 2);
        _halvings = Math.Max(_halvings, range.DeliveryCount - shrinksFrom + 1);
        return completesBatches && _halvings == 0 && (Remaining > 0 || EndsWith(batch)) ? range.Count : Remaining;
    }

    internal void Add(in ShareRange locked, ReadOnlyMemory<byte> batch)
    {
        locked.AppendTo(_ranges);
        Count += (int)locked.Count;
        if (EndsWith(batch))
            return;
        _batches.Add(batch);
        Bytes += batch.Length;
    }

    private bool EndsWith(ReadOnlyMemory<byte> batch) => _batches is [.., var last] && last.Equals(batch);
}
