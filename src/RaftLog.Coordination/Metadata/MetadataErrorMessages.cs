namespace RaftLog.Coordination.Metadata;

/// <summary>
/// Kafka's error messages, which clients display and tools match on. The offending value and its limit are appended
/// where Kafka omits them.
/// </summary>
internal static class MetadataErrorMessages
{
    public const string UnknownTopicOrPartition = "This server does not host this topic-partition.";

    public const string UnknownTopicId = "This server does not host this topic ID.";

    public const string DuplicateTopicName = "Duplicate topic name.";

    public static string TooManyPartitions(long requested) =>
        $"Excessively large number of partitions per request. Requested {requested}; the maximum is {MetadataMachine.PartitionsPerRequestMax}.";

    /// <summary>
    /// A warning in a successful response. Kafka has no equivalent; its clients display or ignore the text.
    /// </summary>
    public static string NoWitness(int replicas) =>
        $"The topic has {replicas} replicas, and no other broker is available to host its witnesses: a partition that loses {replicas / 2} of its replicas is offline until"
        + " one returns. The witnesses will be placed on the next broker that joins the cluster.";

    public static string FollowsSource(TopicImage topic, string setting) =>
        $"Topic '{topic.Name}' is mirrored, so its {setting} follows the source '{topic.Mirror?.Source}'. Change it there, or promote the topic first.";
}
