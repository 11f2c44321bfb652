using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Hosting;

/// <summary>Log events for listeners and shutdown.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(4003, LogLevel.Information, "Stopped; every log is flushed")]
    internal static partial void Stopped(ILogger logger);

    [LoggerMessage(4021, LogLevel.Information, "Listening for other brokers on {EndPoint}; advertising {Advertised}")]
    internal static partial void PeerListening(ILogger logger, string endPoint, string advertised);

    [LoggerMessage(
        4029,
        LogLevel.Warning,
        "Port {Port} on {Address} is in use by another process, so {Section} listens on {Own} only. Clients that connect to localhost may reach that process: stop it, or choose another port"
    )]
    internal static partial void ListensOnOneAddress(
        ILogger logger,
        int port,
        IPAddress address,
        string section,
        IPAddress own
    );

    [LoggerMessage(
        4062,
        LogLevel.Warning,
        "Listener {Listener} advertises {Host}, which its certificate does not match: hostname verification will fail in most clients. Set listeners.{Index}.advertised to a name in the certificate, or issue one for {Host}"
    )]
    internal static partial void CertificateForOthers(ILogger logger, string listener, string host, int index);

    [LoggerMessage(
        4065,
        LogLevel.Warning,
        "Listener {Listener} advertises {Host}, but its keytab has no key of {Service}/{Host}: Kerberos authentication will fail in most clients. Add that principal to the keytab, or advertise a host that it has"
    )]
    internal static partial void KeytabForOthers(ILogger logger, string listener, string host, string service);

    [LoggerMessage(4490, LogLevel.Debug, "HTTP request finished: {Method} {Path} returned {Status}")]
    internal static partial void HttpRequestFinished(ILogger logger, string method, PathString path, int status);
}
