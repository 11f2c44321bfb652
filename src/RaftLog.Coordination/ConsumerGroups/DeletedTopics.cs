namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// Decides when a coordinator forgets a deleted topic's offsets and subscriptions. They stay, hidden, while the topic
/// can be restored.
/// </summary>
/// <remarks>The time is not stored, so a new coordinator keeps them longer.</remarks>
internal sealed class DeletedTopics(GroupContext context)
{
    private readonly Dictionary<Guid, long> _noticedAtMs = [];

    /// <summary>True if the topic is certainly deleted. Unconfirmed metadata may be older than a record.</summary>
    internal bool Contains(Guid topicId) =>
        context.ConfirmedTopics is not null && !context.Topics.TryGet(topicId, out _);

    /// <summary>True if the topic is deleted, and can no longer be restored.</summary>
    /// <param name="nowMs">The uptime; null to leave a topic that may be restorable to the next expiry check.</param>
    internal bool MayForget(Guid topicId, long? nowMs)
    {
        var retentionMs = context.Settings.DeletedTopicRetentionMs;
        if (!Contains(topicId) || retentionMs == 0 || nowMs is not { } now)
            return Contains(topicId) && retentionMs == 0;
        _noticedAtMs.TryAdd(topicId, now);
        return now - _noticedAtMs[topicId] >= retentionMs;
    }

    /// <summary>Drops the times that a whole round of expiry checks has already acted on.</summary>
    internal void Prune(long nowMs)
    {
        var (retentionMs, checkedMs) = (
            context.Settings.DeletedTopicRetentionMs,
            nowMs - (3 * context.Settings.RetentionCheckMs)
        );
        foreach (var (topicId, _) in _noticedAtMs.Where(each => checkedMs - each.Value > retentionMs))
            _noticedAtMs.Remove(topicId);
    }
}
