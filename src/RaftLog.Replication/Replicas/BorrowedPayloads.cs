using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>References to payloads that are kept until the round ends: by then the log has references of its own. For the pump only.</summary>
internal sealed class BorrowedPayloads
{
    private readonly List<Payload> _payloads = [];

    /// <summary>Their size in a segment, with the entry headers.</summary>
    internal long Bytes { get; private set; }

    internal void Add(Payload payload)
    {
        _payloads.Add(payload);
        Bytes += payload.Length + PartitionLog.EntryHeaderBytes;
    }

    internal void Release()
    {
        foreach (var payload in _payloads) payload.Release();
        _payloads.Clear();
        Bytes = 0;
    }
}
