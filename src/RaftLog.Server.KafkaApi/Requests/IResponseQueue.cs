namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Receives responses and keeps them in the connection's request order.</summary>
internal interface IResponseQueue
{
    /// <summary>
    /// Signals that the response to <paramref name="request"/> is ready. Called once per request, on any thread.
    /// </summary>
    void Completed(RequestContext request);

    /// <summary>
    /// Adds to the connection's count of unsent response bytes; a negative value subtracts. The count includes bytes
    /// reserved for responses that are not built yet.
    /// </summary>
    void Retain(long bytes);

    /// <summary>
    /// Adjusts the broker-wide count of response memory, which determines <see cref="MemoryPressure"/>.
    /// </summary>
    void Hold(long bytes);

    /// <summary>
    /// Pauses or resumes reading. Pauses nest: reading continues once every pause has had a matching resume.
    /// Thread-safe; does not block.
    /// </summary>
    void PauseReading(bool isPaused);

    /// <summary>Mutes a client that has exceeded a quota. Thread-safe; does not block.</summary>
    /// <returns>The time by which the mute was extended.</returns>
    TimeSpan Mute(TimeSpan duration);

    /// <summary>The memory pressure caused by the unsent responses of all clients.</summary>
    MemoryPressure MemoryPressure { get; }

    /// <summary>The record bytes that a response may hold, given the unsent responses of all clients.</summary>
    int ResponseBytesAvailable { get; }
}
