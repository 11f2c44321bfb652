using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Hosting.Setup;
using RaftLog.Client.Serialization;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The registration of a record, batch or exactly-once handler.</summary>
internal sealed class GroupHandler<TKey, TValue>
{
    internal required HandlerOptions<TKey, TValue> Options { get; init; }

    internal required HandlerCall<ConsumedRecord<TKey, TValue>> Call { get; init; }

    internal required HandlerPipeline Pipeline { get; init; }

    /// <summary>The transaction options of an exactly-once handler; null for an at-least-once handler.</summary>
    internal required ExactlyOnceOptions? Transactions { get; init; }

    /// <summary>The registration of a batch handler; null for other handlers.</summary>
    internal required Batching<TKey, TValue>? Batching { get; init; }

    internal required HandlerStatus Status { get; init; }

    internal required ILogger Log { get; init; }

    /// <summary>Held during each call of a batch handler, which gets one call at a time.</summary>
    internal SemaphoreSlim BatchLock { get; } = new(1);

    /// <summary>
    /// Checks the retention of the dead-letter topic, which a broker may create for the first letter.
    /// </summary>
    internal Lazy<Task> AfterFirstDeadLetter { get; private set; } = new(Task.CompletedTask);

    /// <summary>Each retry topic has its own group member, so that its waiting records block no other topic.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal HandlerSetup CreateSetup(
        RaftLogClient client,
        Subscriptions subscriptions,
        CancellationToken shutdownTimeout
    )
    {
        Check();
        SerdeChecks.LogProblems(client.Options, isWriting: false, Options.KeyDeserializer, Options.ValueDeserializer);
        Status.CheckSerdes(isWriting: false, Options.KeyDeserializer, Options.ValueDeserializer);
        var checks = new SetupChecks(client);
        List<SetupMonitor> monitors =
        [
            Monitor(ct => checks.FindFormerRetryTopicAsync(Options.GroupId, subscriptions, ct)),
            .. Options.RetryTopics.Select(retry => Monitor(ct => checks.FindExpiringRetriesAsync(retry, ct))),
        ];
        if (!string.IsNullOrEmpty(Options.TopicPattern))
            monitors.Add(Monitor(ct => checks.FindSharedTopicAsync(Options.GroupId, subscriptions, ct)));
        if (Options.DeadLetterTopic is { } topic)
        {
            monitors.Add(Monitor(ct => checks.FindCompactedDeadLettersAsync(topic, ct)));

            // Every topic that the broker creates has this problem, so it must not make the application Degraded.
            monitors.Add(
                new(client, Status, Log, ct => checks.FindExpiringDeadLettersAsync(topic, ct)) { IsAdvisory = true }
            );
            AfterFirstDeadLetter = new(monitors[^1].CheckNowAsync);
        }

        var subscription = new Subscription(Options.GroupId, Options.Topics)
        {
            Pattern = Options.ParsePattern(),
            RetryTopics = [.. Options.RetryTopics.Select(static retry => retry.Topic)],
            InstanceId = Options.InstanceId,
        };
        var loops = RetryStage
            .AllOf(Options.RetryTopics)
            .Select(stage => new GroupLoop<TKey, TValue>(client, this, stage, shutdownTimeout));
        return new HandlerSetup([.. loops], subscription)
        {
            DeadLetterTopic = Options.DeadLetterTopic,
            StuckAfter = Options.StuckAfter,
            BacklogTimeout = Options.StuckAfter,
            Monitors = monitors,
        };

        SetupMonitor Monitor(Func<CancellationToken, Task<string?>> findProblem) =>
            new(client, Status, Log, findProblem);
    }

    private void Check()
    {
        Options.Check();
        Batching?.Options.Check();
        if (Batching is not null && Options.Processing != new ProcessingOptions())
            throw new ArgumentException(
                "Processing does not apply to a batch handler, which gets one batch at a time. Remove the setting."
            );
    }
}
