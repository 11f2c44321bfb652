using Microsoft.Extensions.Logging;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// The broker's certificate and trusted CAs for one kind of connection. Reloads changed files and warns before a
/// certificate expires. Thread-safe.
/// </summary>
/// <remarks>
/// The files are read periodically, and by <see cref="Current"/> for infrequent connections. Contents are compared,
/// because modification times are unreliable when a symlink's target is swapped, as in Kubernetes. If the new files are
/// unusable, for example halfway through a renewal, the previous certificates stay in use.
/// </remarks>
internal sealed class TlsIdentity : IDisposable
{
    /// <summary>The time before expiry at which warnings start.</summary>
    internal static readonly TimeSpan WarningTime = TimeSpan.FromDays(30);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    /// <summary>
    /// The pause between two reads of the files. Including the sweep of open connections, a revocation takes effect
    /// within 3 s.
    /// </summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly TlsFiles _files;
    private readonly Action<string, DateTimeOffset> _reportExpiry;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private ITimer? _timer;
    private TlsCredentials _credentials;
    private byte[] _digest;
    private string? _problem;
    private DateTimeOffset _warnedAt = DateTimeOffset.MinValue;

    /// <summary>Reads the files.</summary>
    /// <param name="files">The certificate files.</param>
    /// <param name="reportExpiry">
    /// Receives the section name and the earliest expiry, at startup and after each renewal.
    /// </param>
    /// <param name="time">The clock for certificate validity checks.</param>
    /// <param name="logger">Logs certificate renewals and expiry.</param>
    /// <exception cref="BrokerStartException">A file is unreadable, or peers would not accept its contents.</exception>
    internal TlsIdentity(TlsFiles files, Action<string, DateTimeOffset> reportExpiry, TimeProvider time, ILogger logger)
    {
        (_files, _reportExpiry, _time, _logger) = (files, reportExpiry, time, logger);
        try
        {
            _digest = files.Digest();
            _credentials = files.ReadAtStart(time.GetUtcNow());
        }
        catch (TlsFileException e)
        {
            throw new BrokerStartException(e.Message, e);
        }

        _reportExpiry(files.Section, _credentials.Expiry);
        WarnAboutValidity(_credentials);
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Starts checking the files periodically, even without new connections.</summary>
    internal void Watch()
    {
        _timer ??= _time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        ScheduleCheck();
    }

    /// <summary>The last successfully loaded credentials. Does no I/O.</summary>
    internal TlsCredentials Latest => Volatile.Read(ref _credentials);

    /// <summary>Reloads the files if they changed. Returns the last valid credentials.</summary>
    internal TlsCredentials Current()
    {
        lock (_gate)
        {
            try
            {
                var digest = _files.Digest();
                if (!digest.AsSpan().SequenceEqual(_digest))
                    Reload(digest);
                _problem = null;
            }
            catch (TlsFileException e)
            {
                if (_problem != e.Message)
                    TlsLog.CertificateNotRenewed(_logger, _files.Audience, e.Message);
                _problem = e.Message;
            }

            return _credentials;
        }
    }

    /// <summary>Reloads the files if they changed.</summary>
    /// <exception cref="BrokerStartException">They are unusable, so a broker could not start with them.</exception>
    internal void CheckFiles()
    {
        lock (_gate)
        {
            Current();
            if (_problem is not null)
                throw new BrokerStartException(_problem);
        }
    }

    private void Reload(byte[] digest)
    {
        var renewed = _files.Read(_time.GetUtcNow());
        Volatile.Write(ref _credentials, renewed);
        _digest = digest;
        _reportExpiry(_files.Section, renewed.Expiry);
        TlsLog.CertificateRenewed(
            _logger,
            _files.Audience,
            renewed.Local.TargetCertificate.Subject,
            renewed.Local.TargetCertificate.NotAfter.ToUniversalTime()
        );
    }

    private void Check()
    {
        try
        {
            WarnAboutValidity(Current());
        }
        catch (Exception e)
        {
            // An unhandled exception on a timer thread would crash the process.
            BackgroundWorkLog.EscapedException(_logger, "checking certificates", e);
        }

        ScheduleCheck();
    }

    /// <summary>The timer is not periodic, so that checks do not pile up behind a hung file system.</summary>
    private void ScheduleCheck() => _timer?.Change(CheckInterval, Timeout.InfiniteTimeSpan);

    private void WarnAboutValidity(TlsCredentials credentials)
    {
        var now = _time.GetUtcNow();
        var left = credentials.Expiry - now;
        var start = new DateTimeOffset(credentials.Local.TargetCertificate.NotBefore);
        if ((left > WarningTime && start <= now) || now - _warnedAt < WarningInterval)
            return;
        _warnedAt = now;
        if (start > now)
            TlsLog.CertificateTooEarly(
                _logger,
                credentials.Local.TargetCertificate.Subject,
                _files.Section,
                start.UtcDateTime,
                now.UtcDateTime,
                _files.Audience
            );
        else if (left > TimeSpan.Zero)
            TlsLog.CertificateExpires(
                _logger,
                credentials.FirstToExpire.Subject,
                _files.Section,
                (int)left.TotalDays,
                _files.Audience
            );
        else
            TlsLog.CertificateExpired(_logger, credentials.FirstToExpire.Subject, _files.Section, _files.Audience);
    }
}
