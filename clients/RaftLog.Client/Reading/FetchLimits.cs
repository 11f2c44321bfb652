namespace RaftLog.Client.Reading;

/// <summary>A reader's options without its types, checked.</summary>
/// <param name="WaitMax">How long a broker waits for records.</param>
/// <param name="BytesMax">Bytes of one answer.</param>
/// <param name="PartitionBytesMax">Bytes of one partition in it.</param>
/// <param name="Isolation">Which records of transactions.</param>
internal sealed record FetchLimits(TimeSpan WaitMax, int BytesMax, int PartitionBytesMax, Isolation Isolation)
{
    /// <summary>A fetch of some partitions, in the given order. It has no session (KIP-227): that pays off with many partitions that are silent.</summary>
    internal FetchRequest NewRequest(IEnumerable<(string Topic, Guid TopicId, PartitionCursor Cursor)> partitions)
    {
        var request = new FetchRequest
        { MaxWaitMs = (int)WaitMax.TotalMilliseconds, MinBytes = 1, MaxBytes = BytesMax, SessionEpoch = -1, IsolationLevel = Isolation.Level() };
        FetchRequest.FetchTopic? row = null;
        foreach (var (topic, topicId, cursor) in partitions)
        {
            // A topic may have several rows. Grouping by topic would let one topic starve the next.
            if (row is null || row.Topic != topic) request.Topics.Add(row = new FetchRequest.FetchTopic { Topic = topic, TopicId = topicId });
            row.Partitions.Add(new FetchRequest.FetchPartition { Partition = cursor.Partition, FetchOffset = cursor.Next, PartitionMaxBytes = PartitionBytesMax });
        }

        return request;
    }
}
