namespace RaftLog.Client.Consuming;

/// <summary>
/// Detects subscribed topics that do not exist, so that a consumer does not silently wait for a misspelled topic. Not
/// thread-safe.
/// </summary>
/// <param name="topics">The subscribed topics.</param>
/// <param name="lagMax">The time allowed for a new topic to propagate to all brokers.</param>
/// <param name="time">The clock.</param>
/// <param name="onAbsent">Called at once for a topic that does not exist, and has not existed since the start.</param>
internal sealed class TopicCheck(
    IEnumerable<string> topics,
    TimeSpan lagMax,
    TimeProvider time,
    Action<string>? onAbsent = null
)
{
    private readonly HashSet<string> _unseen = new(topics, StringComparer.Ordinal);
    private long? _since;

    /// <summary>The topics still to look up.</summary>
    internal IReadOnlyCollection<string> Unseen => _unseen;

    /// <summary>Applies a metadata response.</summary>
    /// <returns>The topics still missing after the propagation time. Each is returned only once.</returns>
    internal List<string> FindMissing(MetadataResponse response)
    {
        _since ??= time.GetTimestamp();
        var isLate = time.GetElapsedTime(_since.Value) > lagMax;
        var missing = new List<string>();
        foreach (var topic in response.Topics)
        {
            var isMissing = topic.ErrorCode is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException;

            // A broker that has just started knows neither brokers nor topics.
            if (isMissing && response.Brokers.Count > 0 && _unseen.Contains(topic.Name!))
                onAbsent?.Invoke(topic.Name!);
            if (isMissing && !isLate)
                continue;
            if (_unseen.Remove(topic.Name!) && isMissing)
                missing.Add(topic.Name!); // Name is not null: the request asked for the topic by name.
        }

        return missing;
    }
}
