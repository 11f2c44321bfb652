using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Shares the latest <c>TopicView</c> among all shards, so that each image is scanned once. The view stays the same
/// instance if no relevant metadata changed. Thread-safe.
/// </summary>
internal sealed class SharedTopicView
{
    private volatile CachedView _seen = new(MetadataImage.Empty, TopicView.Empty);

    internal TopicView Of(MetadataImage image)
    {
        var seen = _seen;
        if (
            ReferenceEquals(seen.Image.TopicsByName, image.TopicsByName) && ReferenceEquals(seen.Image.Acls, image.Acls)
        )
            return seen.View;

        // A race is harmless: both threads build equal views, and a group that sees both views merely rechecks its
        // topics.
        var view = seen.View.Next(image);
        _seen = new CachedView(image, view);
        return view;
    }

    private sealed record CachedView(MetadataImage Image, TopicView View);
}
