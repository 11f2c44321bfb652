using RaftLog.Client.Connections;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Periodically lists the cluster's topics and reports changes in those that match a member's pattern. Not thread-safe.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="settings">The group settings.</param>
/// <param name="pattern">The member's pattern.</param>
/// <param name="onCreated">Called for each matching topic that an earlier listing lacked.</param>
internal sealed class TopicPatternMonitor(
    ClientCore client,
    GroupSettings settings,
    TopicPattern pattern,
    Action<string> onCreated
)
{
    private string[]? _matches;
    private long _listedAt;

    /// <summary>Lists the cluster's topics if a refresh is due.</summary>
    /// <param name="isUrgent">True to refresh even if the interval has not elapsed.</param>
    /// <param name="retryDeadline">The deadline for joining; null if already a member.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>
    /// The new subscription, which includes the topics that the options name; null if it is unchanged.
    /// </returns>
    /// <exception cref="CallFailedException">No broker responds.</exception>
    internal async Task<IReadOnlyList<string>?> RefreshAsync(
        bool isUrgent,
        RetryDeadline? retryDeadline,
        CancellationToken ct
    )
    {
        var (time, view) = (client.Time, client.Metadata.View);

        // A failed fetch reveals a deleted topic before the interval is over.
        var isDue =
            _matches is null
            || time.GetElapsedTime(_listedAt) >= pattern.RefreshInterval
            || Array.Exists(_matches, name => view.Topics.GetValueOrDefault(name)?.MissingSince > _listedAt);
        if (!isDue && !isUrgent)
            return null;
        _listedAt = time.GetTimestamp();
        var request = new MetadataRequest { Topics = null, AllowAutoTopicCreation = false };
        using var response = await client
            .Probes.RequestAnyAsync<MetadataRequest, MetadataResponse>(view, request, ct, retryDeadline)
            .ConfigureAwait(false);

        // A broker that has just started knows neither brokers nor topics.
        if (response.Body.Brokers.Count == 0)
            return null;
        var matches = pattern.Match(response.Body);
        if (_matches is not null && matches.SequenceEqual(_matches))
            return null;

        // The member needs the ids and partitions of new topics in the client's metadata.
        string[] added = [.. matches.Except(_matches ?? [])];
        if (added.Length > 0)
            await client.Metadata.RequestAsync(added, mayCreate: false, ct, retryDeadline).ConfigureAwait(false);
        if (_matches is not null)
            Array.ForEach(added, onCreated);
        _matches = matches;
        if (matches.Length == 0)
            ConsumerLog.PatternMatchesNothing(ConsumerLog.Of(client), settings.GroupId, pattern.Text);
        else
            ConsumerLog.PatternMatches(
                ConsumerLog.Of(client),
                settings.GroupId,
                pattern.Text,
                string.Join(", ", matches)
            );
        return [.. settings.Topics.Union(matches)];
    }
}
