using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The metadata that affects groups: topic names, ids, partition counts, recoveries, origins and ACLs.
/// Immutable. <c>Next</c> returns the same instance if none of these changed, so groups detect changes by reference.
/// </summary>
public sealed class TopicView
{
    private readonly MetadataImage _image;

    private TopicView(MetadataImage image) => _image = image;

    /// <summary>No topics.</summary>
    public static TopicView Empty { get; } = new(MetadataImage.Empty);

    /// <summary>The names of all topics but the internal ones, in ordinal order.</summary>
    internal IEnumerable<string> ExternalNames =>
        _image.TopicsByName.Values.Where(static topic => !topic.IsInternal).Select(static topic => topic.Name);

    /// <summary>
    /// Returns the view of an image. Returns this instance if the only changes are irrelevant to groups (leaders,
    /// replicas, configs).
    /// </summary>
    public TopicView Next(MetadataImage image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var areSame =
            ReferenceEquals(image.TopicsByName, _image.TopicsByName)
            || AreEquivalent(image.TopicsByName, _image.TopicsByName);
        return areSame && ReferenceEquals(image.Acls, _image.Acls) ? this : new TopicView(image);
    }

    /// <summary>True if no topic of an earlier view has been deleted.</summary>
    internal bool HasAllTopicsOf(TopicView earlier) =>
        earlier == this || earlier._image.TopicsById.Keys.All(_image.TopicsById.ContainsKey);

    /// <summary>True if both views have a topic of this name, with the same id and branches.</summary>
    internal bool IsSameAs(TopicView earlier, string name) =>
        TryGet(name, out var topic)
        && earlier.TryGet(name, out var before)
        && (topic.Id, topic.Branches) == (before.Id, before.Branches);

    /// <summary>True if a partition may have a branch that an earlier view lacks.</summary>
    internal bool HasBranchedSince(TopicView earlier) =>
        earlier != this
        && _image.TopicsByName.Values.Any(topic =>
            !topic.Branches.IsEmpty && !(earlier.TryGet(topic.Id, out var before) && before.Branches == topic.Branches)
        );

    /// <summary>Lists the partitions that have another branch now, each with its topic in the earlier view.</summary>
    internal IEnumerable<(TopicImage Earlier, int Partition)> ListBranchedSince(TopicView earlier) =>
        from topic in _image.TopicsByName.Values
        where !topic.Branches.IsEmpty
        let before = earlier._image.TopicsByName.GetValueOrDefault(topic.Name)
        from branch in topic.Branches
        where branch.Key < before?.Partitions.Length && before.BranchOf(branch.Key).Id != branch.Value.Id
        select (before, branch.Key);

    internal bool TryGet(string name, [NotNullWhen(true)] out TopicImage? topic) => _image.TryGetTopic(name, out topic);

    internal bool TryGet(Guid id, [NotNullWhen(true)] out TopicImage? topic) => _image.TryGetTopic(id, out topic);

    private static bool AreEquivalent(
        ImmutableSortedDictionary<string, TopicImage> a,
        ImmutableSortedDictionary<string, TopicImage> b
    )
    {
        if (a.Count != b.Count)
            return false;
        using var others = b.Values.GetEnumerator();
        foreach (var topic in a.Values)
        {
            others.MoveNext();
            var other = others.Current;
            if (ReferenceEquals(topic, other))
                continue;
            if (
                topic.Id != other.Id
                || topic.Partitions.Length != other.Partitions.Length
                || topic.Name != other.Name
                || topic.Mirror != other.Mirror
                || topic.Branches != other.Branches
                || topic.RecoveredAtMs != other.RecoveredAtMs
            )
                return false;
        }

        return true;
    }
}
