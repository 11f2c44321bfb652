namespace RaftLog.Client.Consuming;

/// <summary>A partition in a group assignment.</summary>
/// <param name="TopicId">
/// The topic id, which changes if the topic is recreated. Empty if the protocol uses only names.
/// </param>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition.</param>
internal readonly record struct GroupPartition(Guid TopicId, string Topic, int Partition)
{
    internal TopicPartition Name => new(Topic, Partition);
}
