namespace RaftLog.Client.Tests.Brokers;

/// <summary>Creates and fills the topics of a test.</summary>
internal static class TestTopics
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Creates a topic. Each partition gets the given values, one batch for each.</summary>
    internal static async Task<string> CreateFilledAsync(
        this RaftLogClient client,
        int partitions,
        IEnumerable<int> values,
        string? topic = null
    )
    {
        topic ??= BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 1 });
        foreach (var value in values)
        {
            for (var partition = 0; partition < partitions; partition++)
                await producer.EnqueueAsync(topic, $"k{value}", value, new() { Partition = partition }, Ct);
        }

        await producer.FlushAsync(Ct);
        return topic;
    }
}
