using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// Receives metrics from the connection layer and the handlers. Called on any thread; must not block.
/// </summary>
internal interface IRequestMetrics
{
    void ConnectionOpened(string listener);

    /// <summary>A connection was rejected; <paramref name="limit"/> names the option that it exceeded.</summary>
    void ConnectionRejected(string listener, string limit);

    void ConnectionClosed(string listener, ConnectionCloseReason end);

    /// <summary>A connection reported its client library (KIP-511).</summary>
    void SoftwareConnected(string name, string version);

    /// <summary>A connection that had reported its client library closed.</summary>
    void SoftwareDisconnected(string name, string version);

    /// <summary>A request used a version that Kafka 4 has removed.</summary>
    void LegacyRequestReceived(ClientName client);

    /// <summary>A response was written, or an acks=0 produce completed.</summary>
    /// <param name="error">The first error in the response.</param>
    /// <param name="times">The latency breakdown.</param>
    void RequestCompleted(ApiKey api, ErrorCode error, in RequestTimes times);

    /// <summary>A quota muted a client, or delayed a new connection, for an additional <c>pause</c>.</summary>
    void Throttled(string quota, TimeSpan pause);

    /// <summary>A producer's batch was appended; its retries do not count.</summary>
    void Received(string topic, long bytes, int records);

    /// <summary>Batches were added to a fetch response.</summary>
    void Sent(string topic, long bytes);
}
