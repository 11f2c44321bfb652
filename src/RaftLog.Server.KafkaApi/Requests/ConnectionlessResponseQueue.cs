using RaftLog.Server.Cluster.Limits;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// Receives the response to a request that the broker runs itself. There is no client connection to pause, and the
/// response is consumed at once, so it does not count towards the memory for unsent responses.
/// </summary>
internal abstract class ConnectionlessResponseQueue : IResponseQueue
{
    public MemoryPressure MemoryPressure => MemoryPressure.None;

    public int ResponseBytesAvailable => FetchOptions.SmallResponseBytes;

    public abstract void Completed(RequestContext request);

    public virtual TimeSpan Mute(TimeSpan duration) => TimeSpan.Zero;

    public void Retain(long bytes) { }

    public void Hold(long bytes) { }

    public void PauseReading(bool isPaused) { }
}
