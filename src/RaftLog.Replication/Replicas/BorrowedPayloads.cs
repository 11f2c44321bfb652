using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Holds payload references until the pump round ends, by which time the log holds its own references. Used only on the
/// pump.
/// </summary>
internal sealed class BorrowedPayloads
{
    private readonly List<Payload> _payloads = [];

    /// <summary>The payloads' size in a segment, including entry headers.</summary>
    internal long Bytes { get; private set; }

    internal void Add(Payload payload)
    {
        _payloads.Add(payload);
        Bytes += payload.Length + PartitionLog.EntryHeaderBytes;
    }

    internal void Release()
    {
        foreach (var payload in _payloads)
        {
            payload.IsValidatedBatch = false;
            payload.Release();
        }

        _payloads.Clear();
        Bytes = 0;
    }
}
