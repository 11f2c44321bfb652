using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>The events of a run, including the clients' logs, and the first violation. Thread-safe.</summary>
internal sealed class History(VirtualClock clock)
{
    private const int EventsMax = 200;

    private readonly ConcurrentQueue<string> _events = new();
    private string? _violation;

    /// <summary>Null while all checks hold.</summary>
    internal string? Violation => Volatile.Read(ref _violation);

    /// <summary>The last events before the violation.</summary>
    internal IEnumerable<string> Events => _events;

    internal void Note(string source, string text)
    {
        if (Violation is not null)
            return;
        _events.Enqueue($"{clock.Ticks, 5} {source}: {text}");
        if (_events.Count > EventsMax)
            _events.TryDequeue(out _);
    }

    internal void Fail(Check check, string detail) =>
        Interlocked.CompareExchange(ref _violation, $"{check}: {detail}", null);

    /// <summary>Runs work on the thread pool as an independent caller. Any exception is a violation.</summary>
    internal Task Start(string source, Func<Task> work) =>
        Task.Run(async () =>
        {
            try
            {
                await work();
            }
            catch (Exception e)
            {
                Fail(Check.OnlyDocumentedExceptions, $"{source}: {e}");
            }
        });

    internal ILoggerFactory LoggerOf(string client) => new ClientLog(this, client);

    private sealed class ClientLog(History history, string client) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                history.Note(client, $"{formatter(state, exception)} {exception?.Message}");

            // Only the messages of retries may name a registry outage.
            var isOutage = (exception?.InnerException ?? exception) is RegistryOutageException;
            if (isOutage && eventId.Name is not ("TriesAgain" or "ProcessingRetried" or "DeserializationRetried"))
                history.Fail(Check.NoRecordSkipped, $"{client} blamed a valid record: {formatter(state, exception)}");

            // A host retries after any exception, so its log is the only place where an undocumented one shows.
            // An injected INVALID_RECORD can hit a dead letter, which the host logs and retries.
            var isRejectedDeadLetter =
                exception is InvalidOperationException
                {
                    InnerException: RaftLogException { ErrorCode: ErrorCode.InvalidRecord }
                };
            if (
                logLevel >= LogLevel.Warning
                && !isOutage
                && !isRejectedDeadLetter
                && exception is not (null or RaftLogException or PlannedException)
            )
                history.Fail(Check.OnlyDocumentedExceptions, $"{client} logged {exception}");
        }

        public void Dispose()
        {
            // Nothing to close.
        }
    }
}

/// <summary>The properties that a run checks (docs/internals/testing/client.md).</summary>
internal enum Check
{
    NoRecordSkipped,
    NoCommitAhead,
    OneOwner,
    Progress,
    FailedSendReported,
    WrittenOnceInOrder,
    ExactlyOnceOutput,
    MemoryBudget,
    OnlyDocumentedExceptions,
}
