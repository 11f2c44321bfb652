using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Hosting.Health;
using RaftLog.Protocol;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Tells of topics that a handler needs and that do not exist. The consumer waits for them without a word.</summary>
internal sealed class TopicSearch(RaftLogClient client, HandlerStatus status, ILogger log)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    private TimeProvider Time => client.Options.TimeProvider;

    /// <summary>Watches the topics until the token is cancelled: one that exists may be deleted later.</summary>
    /// <param name="topics">What the handler reads.</param>
    /// <param name="deadLetterTopic">Where records go that it fails on. One that is missing is told once: a broker may create it for the first record.</param>
    /// <param name="ct">Ends the search.</param>
    internal Task RunAsync(IEnumerable<string> topics, string? deadLetterTopic, CancellationToken ct)
    {
        var searches = topics.Distinct(StringComparer.Ordinal).Select(t => WatchAsync(t, ct));
        return Task.WhenAll(deadLetterTopic is null ? searches : searches.Append(FindDeadLettersAsync(deadLetterTopic, ct)));
    }

    private async Task WatchAsync(string topic, CancellationToken ct)
    {
        while (true)
        {
            await FindAsync(topic, ct).ConfigureAwait(false);
            await Task.Delay(PauseMax, Time, ct).ConfigureAwait(false);
        }
    }

    private async Task FindAsync(string topic, CancellationToken ct)
    {
        if (await IsThereSoonAsync(topic, ct).ConfigureAwait(false)) return;
        HandlerLog.NoTopic(log, status.Handler, topic);
        status.Lacks(topic);
        var pauses = new Backoff(client.Options.RetryBackoff, PauseMax);
        do await Task.Delay(pauses.Next(), Time, ct).ConfigureAwait(false);
        while (await IsMissingAsync(topic, ct).ConfigureAwait(false) != false);
        status.Finds(topic);
    }

    private async Task FindDeadLettersAsync(string topic, CancellationToken ct)
    {
        if (!await IsThereSoonAsync(topic, ct).ConfigureAwait(false)) HandlerLog.NoDeadLetterTopic(log, status.Handler, topic);
    }

    /// <summary>False when brokers say for a while that there is no such topic. One that was created a moment ago may not be known to all of them.</summary>
    private async Task<bool> IsThereSoonAsync(string topic, CancellationToken ct)
    {
        var pauses = new Backoff(client.Options.RetryBackoff, client.Options.RetryBackoffMax);
        long? missingSince = null;
        while (true)
        {
            switch (await IsMissingAsync(topic, ct).ConfigureAwait(false))
            {
                case false:
                    return true;
                case true:
                    missingSince ??= Time.GetTimestamp();
                    if (Time.GetElapsedTime(missingSince.Value) > client.Calls.LookTimeout) return false;
                    break;
            }

            await Task.Delay(pauses.Next(), Time, ct).ConfigureAwait(false);
        }
    }

    /// <returns>Null when no broker answers, which the health check tells.</returns>
    private async Task<bool?> IsMissingAsync(string topic, CancellationToken ct)
    {
        try
        {
            return (await client.Metadata.AskForAsync(topic, mayCreate: false, ct).ConfigureAwait(false)).Code == ErrorCode.UnknownTopicOrPartition;
        }
        catch (CallFailedException)
        {
            return null;
        }
    }
}
