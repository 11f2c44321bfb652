namespace RaftLog.Replication.Replicas;

/// <summary>A callback that runs after the pump has released the group.</summary>
internal interface IDeferred
{
    /// <summary>Runs the callback. Must not block or throw.</summary>
    void Deliver();
}
