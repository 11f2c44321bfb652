using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.Observability;

public class BrokerLoggingTests
{
    [Fact]
    public void Disposing_the_factory_waits_until_its_thread_has_written_the_queued_lines()
    {
        using var stderr = new RecordingWriter();

        using (var factory = CreateFactory(stderr))
            factory.CreateLogger("test").Log(LogLevel.Warning, default, "queued", null, static (text, _) => text);

        Assert.False(stderr.Writer?.IsAlive);
        Assert.Contains("queued", stderr.ToString(), StringComparison.Ordinal);
    }

    /// <summary>The factory keeps the writer that is stderr when it is created.</summary>
    private static ILoggerFactory CreateFactory(TextWriter stderr)
    {
        var original = Console.Error;
        Console.SetError(stderr);
        try
        {
            return BrokerLogging.CreateFactory(new LoggingOptions { Format = LogFormat.Text }, 1, TimeProvider.System);
        }
        finally
        {
            Console.SetError(original);
        }
    }

    private sealed class RecordingWriter : StringWriter
    {
        internal Thread? Writer { get; private set; }

        public override void Write(string? value)
        {
            Writer = Thread.CurrentThread;
            base.Write(value);
        }
    }
}
