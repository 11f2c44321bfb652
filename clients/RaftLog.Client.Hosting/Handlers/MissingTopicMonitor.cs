using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Hosting.Health;
using RaftLog.Protocol;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Reports missing topics that a handler needs. The consumer itself waits for them silently.</summary>
internal sealed class MissingTopicMonitor(RaftLogClient client, HandlerStatus status, ILogger log)
{
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(5);

    private TimeProvider Time => client.Options.TimeProvider;

    /// <summary>Monitors the topics until cancelled, because an existing topic may be deleted later.</summary>
    /// <param name="topics">The handler's topics.</param>
    /// <param name="deadLetterTopic">
    /// The dead-letter topic. If it is missing, that is logged only once, because a broker may auto-create it.
    /// </param>
    /// <param name="ct">Stops monitoring.</param>
    internal Task RunAsync(IEnumerable<string> topics, string? deadLetterTopic, CancellationToken ct)
    {
        var searches = topics.Distinct(StringComparer.Ordinal).Select(t => WatchAsync(t, ct));
        return Task.WhenAll(
            deadLetterTopic is null ? searches : searches.Append(FindDeadLettersAsync(deadLetterTopic, ct))
        );
    }

    private async Task WatchAsync(string topic, CancellationToken ct)
    {
        while (true)
        {
            await FindAsync(topic, ct).ConfigureAwait(false);
            await Task.Delay(BackoffMax, Time, ct).ConfigureAwait(false);
        }
    }

    private async Task FindAsync(string topic, CancellationToken ct)
    {
        if (await ExistsAfterPropagationAsync(topic, ct).ConfigureAwait(false))
            return;
        HandlerLog.NoTopic(log, status.Handler, topic);
        status.SetTopicMissing(topic);
        var backoff = new Backoff(client.Options.RetryBackoff, BackoffMax);
        do await Task.Delay(backoff.Next(), Time, ct).ConfigureAwait(false);
        while (await IsMissingAsync(topic, ct).ConfigureAwait(false) != false);
        status.ClearTopicMissing(topic);
    }

    private async Task FindDeadLettersAsync(string topic, CancellationToken ct)
    {
        if (!await ExistsAfterPropagationAsync(topic, ct).ConfigureAwait(false))
            HandlerLog.NoDeadLetterTopic(log, status.Handler, topic);
    }

    /// <summary>
    /// Returns false if brokers keep reporting the topic as unknown. A new topic may not have propagated to all brokers
    /// yet.
    /// </summary>
    private async Task<bool> ExistsAfterPropagationAsync(string topic, CancellationToken ct)
    {
        var backoff = new Backoff(client.Options.RetryBackoff, client.Options.RetryBackoffMax);
        long? missingSince = null;
        while (true)
        {
            switch (await IsMissingAsync(topic, ct).ConfigureAwait(false))
            {
                case false:
                    return true;
                case true:
                    missingSince ??= Time.GetTimestamp();
                    if (Time.GetElapsedTime(missingSince.Value) > client.Core.Calls.ProbeTimeout)
                        return false;
                    break;
            }

            await Task.Delay(backoff.Next(), Time, ct).ConfigureAwait(false);
        }
    }

    /// <returns>Null if no broker responds. The health check reports that separately.</returns>
    private async Task<bool?> IsMissingAsync(string topic, CancellationToken ct)
    {
        try
        {
            return (
                await client.Core.Metadata.RequestTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false)
            ).Code
                is ErrorCode.UnknownTopicOrPartition
                    or ErrorCode.InvalidTopicException;
        }
        catch (CallFailedException)
        {
            return null;
        }
    }
}
