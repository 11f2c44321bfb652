using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>Log lines of the connection layer; event ids 5000-5099.</summary>
internal static partial class ConnectionLog
{
    [LoggerMessage(5000, LogLevel.Debug, "{Address} connected to listener {Listener}.")]
    internal static partial void ConnectionOpened(ILogger logger, IPEndPoint address, string listener);

    [LoggerMessage(5001, LogLevel.Debug, "{Address} disconnected: {End}.")]
    internal static partial void ConnectionClosed(ILogger logger, IPEndPoint address, ConnectionCloseReason end);

    [LoggerMessage(
        5002,
        LogLevel.Warning,
        "Rejected a connection from {Address} on listener {Listener}: connection limit reached ({Limit} is {Allowed})."
    )]
    internal static partial void ConnectionRefused(
        ILogger logger,
        IPEndPoint address,
        string listener,
        string limit,
        int allowed
    );

    [LoggerMessage(
        5015,
        LogLevel.Warning,
        "Too many unauthenticated connections: closed the oldest, from {Address}. The limit is {Allowed} (network.unauthenticatedConnectionsMax, memory, open files)."
    )]
    internal static partial void OldestUnauthenticatedClosed(ILogger logger, EndPoint? address, int allowed);

    [LoggerMessage(5004, LogLevel.Warning, "Closed {Client} on listener {Listener}: it sent {Problem}.")]
    internal static partial void ProtocolViolated(
        ILogger logger,
        ClientIdentity client,
        string listener,
        ProtocolViolation problem
    );

    [LoggerMessage(
        5010,
        LogLevel.Warning,
        "Rejected SASL authentication from {Client} on listener {Listener}, which does not use SASL: set the client's security.protocol to {Protocol}."
    )]
    internal static partial void SaslRefused(ILogger logger, ClientIdentity client, string listener, string protocol);

    [LoggerMessage(
        5011,
        LogLevel.Warning,
        "Closed {Client} on listener {Listener}: its TLS handshake failed. {Problem}"
    )]
    internal static partial void HandshakeFailed(
        ILogger logger,
        ClientIdentity client,
        string listener,
        ProtocolViolation problem
    );

    [LoggerMessage(
        5014,
        LogLevel.Warning,
        "Closed {Client} on listener {Listener}: its certificate is revoked or no longer trusted. {Problem}"
    )]
    internal static partial void CertificateWithdrawn(
        ILogger logger,
        ClientIdentity client,
        string listener,
        string problem
    );

    [LoggerMessage(5005, LogLevel.Debug, "Closing {Client}: {What}.")]
    internal static partial void ConnectionTimedOut(ILogger logger, ClientIdentity client, string what);

    [LoggerMessage(5006, LogLevel.Error, "Closing the connection of {Client} after an unexpected error.")]
    internal static partial void ConnectionFailed(ILogger logger, ClientIdentity client, Exception exception);

    [LoggerMessage(5007, LogLevel.Error, "Failed to write a response to {Client}; closing the connection.")]
    internal static partial void AnswerFailed(ILogger logger, ClientIdentity client, Exception exception);

    [LoggerMessage(
        5009,
        LogLevel.Warning,
        "Shutdown drain timeout: aborting {Connections} connections that are still open."
    )]
    internal static partial void DrainCutOff(ILogger logger, int connections);

    [LoggerMessage(
        5030,
        LogLevel.Warning,
        "Response memory exhausted: closing {Client}, which is not reading its responses. If this is frequent, raise the memory budget."
    )]
    internal static partial void StalledReaderClosed(ILogger logger, ClientIdentity client);

    [LoggerMessage(
        5031,
        LogLevel.Warning,
        "Requests are waiting for memory: all {Bytes} bytes of request memory are in use. Look for slow producers, or raise the memory budget and network.requestMemoryMax"
    )]
    internal static partial void RequestMemoryExhausted(ILogger logger, long bytes);
}
