using System.Globalization;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Prometheus;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Tls;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Tls;

/// <summary>The operator is warned before a certificate expires, even if no peer connects for months.</summary>
public sealed class CertificateExpiryTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly TlsFolder _folder = new();
    private readonly RecordedLog _log = new();

    /// <summary>Starts after the certificates are issued, so that the remaining days always round down.</summary>
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddMinutes(30));
    private readonly List<(string Section, int DaysLeft)> _shown = [];

    private List<string> Lines => [.. _log.Lines.Select(static line => line.Trim())];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Upcoming_and_past_certificate_expiry_is_logged_once_a_day()
    {
        using var ours = new TestAuthority("ours");
        using var broker = Open(_folder.Write("one", ours.Issue("one", until: 33), ours.Pem));

        for (var i = 0; i < 2; i++)
            _time.Advance(Day);
        Assert.Empty(Lines);

        for (var i = 0; i < 3; i++)
            _time.Advance(Day);
        Assert.Equal(
            Enumerable
                .Range(0, 3)
                .Select(static day =>
                    $"tls: The certificate CN=one of cluster.listener.tls expires in {29 - day} days. Renew it: other brokers will reject it once it expires"
                ),
            Lines
        );

        for (var i = 0; i < 28; i++)
            _time.Advance(Day);
        Assert.StartsWith(
            "tls: The certificate CN=one of cluster.listener.tls has expired",
            Lines[^1],
            StringComparison.Ordinal
        );
        Assert.Equal(31, Lines.Count);
    }

    [Fact]
    public void A_CA_that_expires_before_its_certificates_causes_a_startup_warning()
    {
        using var ours = new TestAuthority("ours", daysLeft: 5);
        using var broker = Open(_folder.Write("one", ours));

        Assert.StartsWith(
            "tls: The certificate CN=ours of cluster.listener.tls expires in 4 days.",
            Assert.Single(Lines),
            StringComparison.Ordinal
        );
        Assert.Equal([("cluster.listener.tls", 4)], _shown);
    }

    [Fact]
    public async Task The_metric_has_the_time_at_which_a_certificate_expires()
    {
        var registry = Metrics.NewCustomRegistry();
        var metrics = new CertificateMetrics(Metrics.WithCustomRegistry(registry));
        using var ours = new TestAuthority("ours");
        using var broker = PeerTls.Open(
            _folder.Write("one", ours.Issue("one", until: 40), ours.Pem),
            metrics.Expire,
            _time,
            _log.CreateLogger("tls")
        );

        using var text = new MemoryStream();
        await registry.CollectAndExportAsTextAsync(text, TestContext.Current.CancellationToken);

        const string name = "raftlog_certificate_expiry_timestamp_seconds{section=\"cluster.listener.tls\"} ";
        var line = Assert.Single(Encoding.UTF8.GetString(text.ToArray()).Split('\n'), static line =>
            line.StartsWith(name, StringComparison.Ordinal)
        );
        var at = DateTimeOffset.FromUnixTimeSeconds(long.Parse(line[name.Length..], CultureInfo.InvariantCulture));
        Assert.InRange((at - _time.GetUtcNow()).TotalDays, 39, 40.1);
    }

    [Fact]
    public void A_renewal_is_noticed_without_connections()
    {
        using var ours = new TestAuthority("ours");
        using var broker = Open(_folder.Write("one", ours.Issue("one", until: 50), ours.Pem));

        _folder.Write("one", ours.Issue("one", until: 400), ours.Pem);
        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal([("cluster.listener.tls", 49), ("cluster.listener.tls", 399)], _shown);
        Assert.True(_log.HasMessage("new connections use CN=one"));
    }

    [Fact]
    public void A_broken_renewal_is_logged_within_seconds_without_connections()
    {
        using var ours = new TestAuthority("ours");
        var files = _folder.Write("one", ours.Issue("one", until: 50), ours.Pem);
        using var broker = Open(files);
        _time.Advance(TimeSpan.FromSeconds(2));

        File.WriteAllText(files.Key!, "no key"); // Write sets the path.
        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.True(_log.HasMessage("Failed to reload the TLS certificates for other brokers"));
    }

    private PeerTls Open(PeerTlsOptions files)
    {
        // Open returns non-null, because the files are configured.
        var broker = PeerTls.Open(
            files,
            (section, at) => _shown.Add((section, (int)(at - _time.GetUtcNow()).TotalDays)),
            _time,
            _log.CreateLogger("tls")
        )!;
        broker.Watch();
        return broker;
    }
}
