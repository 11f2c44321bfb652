using Microsoft.Extensions.Logging;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Storage.Disks;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>
/// Adds a broker's log to the trace. The broker survives a bug by logging its exception, which must fail the run.
/// </summary>
internal sealed class BrokerLog(SimulatedCluster cluster, SimulatedProcess process, int broker)
    : ILoggerFactory,
        ILogger
{
    public void AddProvider(ILoggerProvider provider) { }

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose() { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !process.HasEnded;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
            return;
        cluster.Log?.Log(logLevel, eventId, state, exception, formatter);
        var world = cluster.World;
        world.Mix(eventId.Id);
        world.Trace?.WriteLine($"{world.Now.TotalSeconds, 9:F4} broker {broker} logs: {formatter(state, exception)}");
        if (
            logLevel >= LogLevel.Error
            && exception?.GetBaseException() is not (null or DiskException)
            && !cluster.ExpectedExceptions.Contains(exception.GetType())
        )
            world.Fail("NothingThrows", $"broker {broker} logs: {formatter(state, exception)} {exception}");
    }
}
