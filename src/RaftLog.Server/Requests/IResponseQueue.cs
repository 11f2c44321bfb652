namespace RaftLog.Server.Requests;

/// <summary>Where a request's answer goes: the queue that keeps a connection's answers in the order of its requests.</summary>
internal interface IResponseQueue
{
    /// <summary>The answer of <paramref name="request"/> is there. Called once per request, on any thread.</summary>
    void Completed(RequestContext request);

    /// <summary>The answer will hold, or no longer holds, so many bytes before it is written.</summary>
    void Retain(long bytes);

    /// <summary>An answer has so many bytes in memory, or no longer has: what <see cref="MemoryPressure"/> goes by.</summary>
    void Hold(long bytes)
    {
        // Only where answers wait for clients.
    }

    /// <summary>Stops reading from the client until every call has been taken back. Any thread; does not block.</summary>
    void PauseReading(bool isPaused)
    {
        // Only where something is read.
    }

    /// <summary>Has the client not heard for a while, because it is over a quota. Any thread; does not block.</summary>
    /// <returns>By how much that is longer than it would have been.</returns>
    TimeSpan Mute(TimeSpan duration) => TimeSpan.Zero; // only where something is read

    /// <summary>The state of the memory for the unsent responses of all clients.</summary>
    MemoryPressure MemoryPressure => MemoryPressure.None;
}
