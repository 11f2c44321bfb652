namespace RaftLog.Client.Hosting.Setup;

/// <summary>
/// The subscriptions of an application's handlers in one cluster. Rejects handlers that would take each other's
/// records. Thread-safe.
/// </summary>
internal sealed class Subscriptions
{
    private readonly Lock _gate = new();
    private readonly List<(Type Handler, Subscription Subscription)> _all = [];

    /// <exception cref="ArgumentException">The handler conflicts with an earlier one.</exception>
    internal void Add(Type handler, Subscription subscription)
    {
        lock (_gate)
        {
            foreach (var (other, theirs) in _all)
            {
                if (FindConflict(subscription, theirs, other.Name, isSameHandler: other == handler) is { } conflict)
                    throw new ArgumentException(conflict);
            }

            _all.Add((handler, subscription));
        }
    }

    /// <summary>Counts the different handlers that read a topic in a group.</summary>
    internal int CountHandlers(string groupId, string topic)
    {
        lock (_gate)
            return _all.Where(each => each.Subscription.GroupId == groupId && each.Subscription.Includes(topic))
                .DistinctBy(static each => each.Handler)
                .Count();
    }

    /// <summary>
    /// One handler may be added twice to a group, because it does not matter which copy gets a record.
    /// </summary>
    private static string? FindConflict(Subscription own, Subscription theirs, string other, bool isSameHandler)
    {
        var isSameGroup = own.GroupId == theirs.GroupId;
        if (isSameGroup && own.IsQueue != theirs.IsQueue)
            return $"{other} also uses group {own.GroupId}, but a group cannot be both a queue and a consumer group. Give each handler its own GroupId.";
        if (isSameGroup && own.InstanceId is { } id && id == theirs.InstanceId)
            return $"{other} also has InstanceId {id} in group {own.GroupId}, so only one of them could join. Give each handler its own InstanceId.";
        if (isSameGroup && isSameHandler)
            return null;
        if (own.RetryTopics.Intersect(theirs.RetryTopics).FirstOrDefault() is { } retry)
            return $"{other} also uses retry topic {retry}, so each would get the other's failed records. Give each handler its own retry topics.";
        var shared = own.NamedTopics.FirstOrDefault(theirs.Includes)
            ?? theirs.NamedTopics.FirstOrDefault(own.Includes)
            ?? (own.Pattern?.Text == theirs.Pattern?.Text ? own.Pattern?.Text : null);
        return isSameGroup && shared is not null
            ? $"{other} also reads {shared} in group {own.GroupId}, so each would get only a part of the records. Give each handler its own GroupId."
            : null;
    }
}
