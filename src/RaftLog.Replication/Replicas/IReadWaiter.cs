using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>A request that waits for a confirmed read. Called on the pump, once; must not block.</summary>
internal interface IReadWaiter
{
    /// <summary>
    /// The read is confirmed: <paramref name="highWatermark"/> covers every write acknowledged before the request.
    /// </summary>
    void Confirmed(Offset highWatermark);

    /// <summary>No leader confirmed the read in time.</summary>
    void Failed();
}
