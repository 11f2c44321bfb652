using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Server.Connections;

/// <summary>Log lines of the connection layer; event ids 5000-5099.</summary>
internal static partial class Log
{
    [LoggerMessage(5000, LogLevel.Debug, "{Address} connected to listener {Listener}.")]
    internal static partial void ConnectionOpened(ILogger logger, IPEndPoint address, string listener);

    [LoggerMessage(5001, LogLevel.Debug, "{Address} disconnected: {End}.")]
    internal static partial void ConnectionClosed(ILogger logger, IPEndPoint address, ConnectionCloseReason end);

    [LoggerMessage(5002, LogLevel.Warning, "Refused a connection from {Address} on listener {Listener}: as many are open as network.{Limit} allows, which is {Allowed}.")]
    internal static partial void ConnectionRefused(ILogger logger, IPEndPoint address, string listener, string limit, int allowed);

    [LoggerMessage(5015, LogLevel.Warning, "Too many unauthenticated connections: closed the oldest, from {Address}. The limit is {Allowed} (network.unauthenticatedConnectionsMax, memory, open files).")]
    internal static partial void OldestUnauthenticatedClosed(ILogger logger, EndPoint? address, int allowed);

    [LoggerMessage(5004, LogLevel.Warning, "Closed {Client} on listener {Listener}: it sent {Problem}.")]
    internal static partial void ProtocolViolated(ILogger logger, ClientIdentity client, string listener, ProtocolViolation problem);

    [LoggerMessage(5010, LogLevel.Warning, "{Client} wants to authenticate with SASL on listener {Listener}, which asks nobody who they are: set the client's security.protocol to {Protocol}.")]
    internal static partial void SaslRefused(ILogger logger, ClientIdentity client, string listener, string protocol);

    [LoggerMessage(5011, LogLevel.Warning, "Closed {Client} on listener {Listener}: its TLS handshake failed. {Problem}")]
    internal static partial void HandshakeFailed(ILogger logger, ClientIdentity client, string listener, ProtocolViolation problem);

    [LoggerMessage(5014, LogLevel.Warning, "Closed {Client} on listener {Listener}: its certificate is withdrawn. {Problem}")]
    internal static partial void CertificateWithdrawn(ILogger logger, ClientIdentity client, string listener, string problem);

    [LoggerMessage(5012, LogLevel.Debug, "{Client} is {Principal} on listener {Listener}, by {Mechanism}.")]
    internal static partial void LoggedIn(ILogger logger, ClientIdentity client, string principal, string listener, string mechanism);

    [LoggerMessage(5013, LogLevel.Warning, "{Client} could not log in{User} on listener {Listener}: {Reason}.")]
    internal static partial void LoginFailed(ILogger logger, ClientIdentity client, string user, string listener, string reason);

    [LoggerMessage(5005, LogLevel.Debug, "Closing {Client}: {What}.")]
    internal static partial void ConnectionTimedOut(ILogger logger, ClientIdentity client, string what);

    [LoggerMessage(5006, LogLevel.Error, "The connection of {Client} failed.")]
    internal static partial void ConnectionFailed(ILogger logger, ClientIdentity client, Exception exception);

    [LoggerMessage(5007, LogLevel.Error, "An answer to {Client} could not be written; the connection is closed.")]
    internal static partial void AnswerFailed(ILogger logger, ClientIdentity client, Exception exception);

    [LoggerMessage(5008, LogLevel.Error, "{Api} version {Version} of {Client} failed.")]
    internal static partial void RequestFailed(ILogger logger, ApiKey api, short version, ClientIdentity client, Exception exception);

    [LoggerMessage(5009, LogLevel.Warning, "Cutting off {Connections} connections that did not finish in time.")]
    internal static partial void DrainCutOff(ILogger logger, int connections);

    [LoggerMessage(5030, LogLevel.Warning, "Response memory exhausted: closing {Client}, which is not reading its responses. If this is frequent, raise the memory budget.")]
    internal static partial void StalledReaderClosed(ILogger logger, ClientIdentity client);

    [LoggerMessage(5031, LogLevel.Warning, "Requests are waiting for memory: others hold all {Bytes} bytes. Look for slow producers, or raise the memory budget and network.requestMemoryMax")]
    internal static partial void RequestMemoryExhausted(ILogger logger, long bytes);
}
