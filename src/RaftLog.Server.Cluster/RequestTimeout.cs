namespace RaftLog.Server.Cluster;

/// <summary>Interprets the <c>timeout_ms</c> field of a Kafka request.</summary>
internal static class RequestTimeout
{
    /// <summary>
    /// Replaces a timeout of 0 or less, which clients send if the application sets none. Kafka serves such a request if
    /// it needs no other broker. Here even that request waits for a pump and an fsync, so it would always time out.
    /// </summary>
    private static readonly TimeSpan Unset = TimeSpan.FromSeconds(5);

    /// <summary>Returns the longest time that the request may wait.</summary>
    internal static TimeSpan Of(int timeoutMs) => timeoutMs > 0 ? TimeSpan.FromMilliseconds(timeoutMs) : Unset;
}
