using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Server.Observability;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Observability;

public sealed partial class RateLimitedLoggerTests : IDisposable
{
    private readonly RecordedLog _log = new();
    private readonly FakeTimeProvider _time = new();
    private readonly RateLimitedLogger _lines;
    private readonly ILogger _logger;

    public RateLimitedLoggerTests()
    {
        _lines = new RateLimitedLogger(_log, _time);
        _logger = _lines.CreateLogger("test");
    }

    public void Dispose() => _lines.Dispose();

    private IEnumerable<string> Written => _log.Lines.Select(static line => line["test: ".Length..].TrimEnd());

    [Fact]
    public void A_repeated_line_is_written_once_a_minute_with_its_count()
    {
        for (var second = 0; second < 150; second++)
        {
            Refused(_logger, new IPEndPoint(IPAddress.Loopback, 50_000 + second), "orders");
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(
            [
                "127.0.0.1:50000 may not read orders",
                "127.0.0.1:50059 may not read orders (59 more times within 1m)",
                "127.0.0.1:50119 may not read orders (60 more times within 1m)",
            ],
            Written
        );
    }

    [Fact]
    public void Lines_with_different_arguments_are_all_written()
    {
        foreach (var topic in (string[])["orders", "payments", "orders", "payments"])
            Refused(_logger, new IPEndPoint(IPAddress.Loopback, 1), topic);
        for (var partition = 0; partition < 3; partition++)
            Damaged(_logger, "orders", partition, 512 + partition);
        Damaged(_logger, "orders", 0, 7);

        Assert.Equal(
            [
                "127.0.0.1:1 may not read orders",
                "127.0.0.1:1 may not read payments",
                "orders-0 lacks 512 bytes",
                "orders-1 lacks 513 bytes",
                "orders-2 lacks 514 bytes",
            ],
            Written
        );
    }

    [Fact]
    public void Deferred_lines_are_written_at_shutdown_in_order_of_last_occurrence()
    {
        foreach (var topic in (string[])["a", "b", "b", "a", "b", "a"])
            Refused(_logger, new IPEndPoint(IPAddress.Loopback, 1), topic);
        _time.Advance(TimeSpan.FromSeconds(7));

        _lines.Dispose();
        Refused(_logger, new IPEndPoint(IPAddress.Loopback, 1), "a");

        Assert.Equal(
            [
                "127.0.0.1:1 may not read b (2 more times within 7s)",
                "127.0.0.1:1 may not read a (2 more times within 7s)",
                "127.0.0.1:1 may not read a",
            ],
            Written.Skip(2)
        );
    }

    [Fact]
    public void Lines_flushed_when_shutdown_begins_are_deferred_again_until_it_ends()
    {
        for (var i = 0; i < 3; i++)
            Refused(_logger, new IPEndPoint(IPAddress.Loopback, 1), "a");
        _lines.FlushSuppressed();
        for (var i = 0; i < 5; i++)
            Refused(_logger, new IPEndPoint(IPAddress.Loopback, 1), "a");

        Assert.Equal(["127.0.0.1:1 may not read a", "127.0.0.1:1 may not read a (2 more times within 1s)"], Written);
        _lines.Dispose();
        Assert.Equal("127.0.0.1:1 may not read a (5 more times within 1s)", Written.Last());
    }

    [Fact]
    public void A_deferred_log_line_can_outlive_its_arguments()
    {
        var request = new Request();
        for (var i = 0; i < 2; i++)
            Ended(_logger, request);
        request.IsGone = true;

        _lines.Dispose();

        Assert.Equal(["GET / ended", "GET / ended (1 more time within 1s)"], Written);
    }

    [Fact]
    public void No_line_is_lost_when_distinct_lines_exceed_the_capacity()
    {
        for (var i = 0; i < 3; i++)
            Damaged(_logger, "t", 0, 1);
        for (var partition = 1; partition <= RateLimitedLogger.LinesMax; partition++)
            Damaged(_logger, "t", partition, 1);

        Assert.Equal(RateLimitedLogger.LinesMax + 2, Written.Count());
        Assert.Contains("t-0 lacks 1 bytes (2 more times within 1s)", Written);
    }

    [Fact]
    public void A_host_logger_failure_does_not_affect_callers()
    {
        using var lines = new RateLimitedLogger(new FailingLog(_log, "orders"), _time);
        var logger = lines.CreateLogger("test");
        foreach (var topic in (string[])["orders", "payments", "orders", "payments"])
            Refused(logger, new IPEndPoint(IPAddress.Loopback, 1), topic);

        _time.Advance(RateLimitedLogger.Interval);
        foreach (var topic in (string[])["orders", "payments"])
            Refused(logger, new IPEndPoint(IPAddress.Loopback, 1), topic);
        lines.Dispose();

        Assert.Equal(
            [
                "127.0.0.1:1 may not read payments",
                "127.0.0.1:1 may not read payments (1 more time within 1m)",
                "127.0.0.1:1 may not read payments (1 more time within 1s)",
            ],
            Written
        );
    }

    /// <summary>A host logger that throws on some lines, as if its disk were full.</summary>
    private sealed class FailingLog(ILoggerFactory inner, string word) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), word);

        public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

        public void Dispose()
        {
            // There is nothing to dispose.
        }

        private sealed class Logger(ILogger inner, string word) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state)
                where TState : notnull => inner.BeginScope(state);

            public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

            public void Log<TState>(
                LogLevel logLevel,
                EventId eventId,
                TState state,
                Exception? exception,
                Func<TState, Exception?, string> formatter
            )
            {
                if (formatter(state, exception).Contains(word, StringComparison.Ordinal))
                    throw new IOException("No space left on device");
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }

    [LoggerMessage(3, LogLevel.Information, "{Request} ended")]
    private static partial void Ended(ILogger logger, Request request);

    private sealed class Request
    {
        public bool IsGone { get; set; }

        public override string ToString() => IsGone ? throw new ObjectDisposedException("GET /") : "GET /";
    }

    [LoggerMessage(1, LogLevel.Warning, "{Client} may not read {Topic}")]
    private static partial void Refused(ILogger logger, IPEndPoint client, string topic);

    [LoggerMessage(2, LogLevel.Error, "{Topic}-{Partition} lacks {Bytes} bytes")]
    private static partial void Damaged(ILogger logger, string topic, int partition, long bytes);
}
