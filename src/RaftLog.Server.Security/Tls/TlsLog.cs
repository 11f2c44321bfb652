using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Tls;

/// <summary>Log events for certificates.</summary>
internal static partial class TlsLog
{
    [LoggerMessage(4023, LogLevel.Error, "Rejected the certificate of {Who}: {Problem}")]
    internal static partial void PeerCertificateRefused(ILogger logger, string who, string problem);

    [LoggerMessage(
        4024,
        LogLevel.Information,
        "Reloaded the TLS certificate for {Others}: new connections use {Subject}, valid until {Until:u}"
    )]
    internal static partial void CertificateRenewed(ILogger logger, string others, string subject, DateTime until);

    [LoggerMessage(
        4025,
        LogLevel.Error,
        "Failed to reload the TLS certificates for {Others}; the previous certificates remain in use. {Problem}"
    )]
    internal static partial void CertificateNotRenewed(ILogger logger, string others, string problem);

    [LoggerMessage(
        4060,
        LogLevel.Warning,
        "The certificate {Subject} of {Section} expires in {Days} days. Renew it: {Others} will reject it once it expires"
    )]
    internal static partial void CertificateExpires(
        ILogger logger,
        string subject,
        string section,
        int days,
        string others
    );

    [LoggerMessage(
        4061,
        LogLevel.Error,
        "The certificate {Subject} of {Section} has expired. Renew it: {Others} reject it on new connections until then, and no restart is needed"
    )]
    internal static partial void CertificateExpired(ILogger logger, string subject, string section, string others);

    [LoggerMessage(
        4063,
        LogLevel.Error,
        "The certificate {Subject} of {Section} is not valid before {Start:u}, but this machine's time is {Now:u}. Correct the clock or renew the certificate: {Others} reject it on new connections until then"
    )]
    internal static partial void CertificateTooEarly(
        ILogger logger,
        string subject,
        string section,
        DateTime start,
        DateTime now,
        string others
    );
}
