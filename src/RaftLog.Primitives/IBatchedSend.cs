namespace RaftLog.Primitives;

/// <summary>Output that a <see cref="SendBatch"/> has postponed.</summary>
public interface IBatchedSend
{
    /// <summary>Sends all output that has accumulated. Must not block or throw.</summary>
    void Send();
}
