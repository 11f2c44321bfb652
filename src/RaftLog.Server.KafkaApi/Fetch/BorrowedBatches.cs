using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>The batch leases of one response, released together after it is written.</summary>
internal sealed class BorrowedBatches : IDisposable
{
    private readonly List<BatchLease> _leases = [];

    internal void Add(BatchLease lease) => _leases.Add(lease);

    public void Dispose()
    {
        foreach (var lease in _leases)
            lease.Dispose();
        _leases.Clear();
    }
}
