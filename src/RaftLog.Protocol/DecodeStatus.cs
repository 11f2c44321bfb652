namespace RaftLog.Protocol;

/// <summary>The result of decoding a frame.</summary>
public enum DecodeStatus
{
    /// <summary>Decoded.</summary>
    Done,

    /// <summary>No such API. Kafka closes the connection.</summary>
    UnknownApi,

    /// <summary>
    /// The API is known, but the version is unsupported. Kafka closes the connection, except that ApiVersions gets a v0
    /// response with <see cref="ErrorCode.UnsupportedVersion"/> and the supported range (KIP-511).
    /// </summary>
    UnsupportedVersion,

    /// <summary>The frame is malformed. The connection is closed.</summary>
    Malformed,

    /// <summary>The request exceeds <see cref="KafkaReader.ElementsMax"/>. The connection is closed.</summary>
    TooManyElements,
}
