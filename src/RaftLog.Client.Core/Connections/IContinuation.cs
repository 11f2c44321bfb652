namespace RaftLog.Client.Connections;

/// <summary>The continuation to run after a response arrives.</summary>
internal interface IContinuation
{
    /// <summary>Runs the continuation.</summary>
    /// <param name="mayRunUserCode">
    /// True if the current thread is free to run the awaiting application code inline, which avoids a costly thread
    /// wake-up. If false, that code must run on another thread.
    /// </param>
    void Continue(bool mayRunUserCode);
}
