namespace RaftLog.Client.Reading;

/// <summary>
/// Distinguishes records of a deleted topic from those of a recreated topic with the same name. The default value
/// matches any topic.
/// </summary>
/// <param name="Hash">The hash of the topic id, which keeps records small.</param>
internal readonly record struct TopicIdHash(int Hash)
{
    internal static TopicIdHash Of(Guid topicId) => new(topicId.GetHashCode());

    internal bool Matches(Guid topicId) => Hash == 0 || Hash == topicId.GetHashCode();

    /// <summary>
    /// Always true, so that the hash has no effect on the equality of <see cref="ConsumedRecord{TKey,TValue}"/>.
    /// </summary>
    public bool Equals(TopicIdHash other) => true;

    public override int GetHashCode() => 0;
}
