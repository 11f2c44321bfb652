using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>
/// The newest metadata as assignors see it, the same object for all shards: an image is looked through once, however many coordinators there
/// are, and when nothing in it concerns them they see no change. Any thread.
/// </summary>
internal sealed class SharedTopicView
{
    private volatile Seen _seen = new(MetadataImage.Empty, TopicView.Empty);

    /// <summary>The view of an image.</summary>
    internal TopicView Of(MetadataImage image)
    {
        var seen = _seen;
        if (ReferenceEquals(seen.Image.TopicsByName, image.TopicsByName) && ReferenceEquals(seen.Image.AccessRules, image.AccessRules)) return seen.View;

        // Two that do this at once come to equal views; a group that sees both compares its topics once more.
        var view = seen.View.Next(image);
        _seen = new Seen(image, view);
        return view;
    }

    private sealed record Seen(MetadataImage Image, TopicView View);
}
