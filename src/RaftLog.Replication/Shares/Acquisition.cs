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

    /// <summary>The locked ranges, in offset order.</summary>
    public IReadOnlyList<ShareRange> Ranges => _ranges;

    /// <summary>The batches that contain the locked ranges.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Batches => _batches;

    /// <summary>The number of locked records.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the batches.</summary>
    public int Bytes { get; private set; }

    /// <summary>The highest suspicion among the locked records.</summary>
    public Suspicion Suspicion { get; private set; }

    /// <summary>The highest suspicion among the member's locks on other brokers, as far as it is known.</summary>
    public Suspicion HeldElsewhere { get; init; }

    internal string Member => member;

    /// <summary>Only offsets at or above this offset may be added, because a response is in offset order.</summary>
    internal Offset Position { get; set; }

    internal bool IsResponseEmpty => isFirstInResponse && Count == 0;

    /// <summary>The number of records still wanted.</summary>
    internal int Remaining => Math.Max(0, recordsMax - Count);

    /// <summary>Returns how many records of a range in a batch may be added.</summary>
    internal long Admit(in ShareRange range, ReadOnlyMemory<byte> batch) =>
        completesBatches && (Remaining > 0 || EndsWith(batch)) ? range.Count : Remaining;

    internal void Add(in ShareRange locked, ReadOnlyMemory<byte> batch)
    {
        locked.AppendTo(_ranges);
        Count += (int)locked.Count;
        Suspicion = locked.Suspicion > Suspicion ? locked.Suspicion : Suspicion;
        if (EndsWith(batch))
            return;
        _batches.Add(batch);
        Bytes += batch.Length;
    }

    internal void ReplaceBatches(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> replace)
    {
        for (var i = 0; i < _batches.Count; i++)
            _batches[i] = replace(_batches[i]);
        Bytes = _batches.Sum(static batch => batch.Length);
    }

    private bool EndsWith(ReadOnlyMemory<byte> batch) => _batches is [.., var last] && last.Equals(batch);
}
