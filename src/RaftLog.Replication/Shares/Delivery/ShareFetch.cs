using RaftLog.Storage.Log;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>A long poll that waits for records to become available to its member.</summary>
public interface IShareWaiter
{
    /// <summary>False once the request has completed. Read on any thread.</summary>
    bool IsWaiting { get; }

    /// <summary>
    /// Reports that another attempt may have a different result. Called outside the pump; must not block.
    /// </summary>
    void Wake();
}

/// <summary>One attempt to acquire records from one partition. Disposing it releases the batches' buffers.</summary>
/// <param name="groupId">The share group.</param>
/// <param name="records">The record limits, and the result.</param>
/// <param name="bytesMax">The byte limit, which the first batch of a response may exceed.</param>
/// <param name="waiter">Woken later if the attempt acquires nothing.</param>
public sealed class ShareFetch(string groupId, Acquisition records, int bytesMax, IShareWaiter? waiter = null)
    : IDisposable
{
    private readonly List<BatchLease> _leases = [];

    /// <summary>The acquired records. Valid if the attempt succeeded.</summary>
    public Acquisition Records => records;

    /// <summary>The size of the buffers that the batches retain.</summary>
    public long RetainedBytes { get; private set; }

    internal string GroupId => groupId;

    internal IShareWaiter? Waiter => waiter;

    internal int RemainingBytes => bytesMax - records.Bytes;

    internal int Reads { get; set; }

    /// <summary>The number of reads that acquired nothing.</summary>
    internal int EmptyReads => Reads - _leases.Count;

    /// <inheritdoc/>
    public void Dispose() => _leases.ForEach(static lease => lease.Dispose());

    internal void Retain(BatchLease lease)
    {
        _leases.Add(lease);
        RetainedBytes += lease.RetainedBytes;
    }
}
