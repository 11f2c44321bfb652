using System.Text;
using RaftLog.Client.Hosting;
using RaftLog.Primitives;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Helpers for writing and reading test topics.</summary>
internal static class Records
{
    /// <summary>
    /// Starts a broker with the topics <c>orders</c>, which has these records, <c>orders.dlq</c> and <c>invoices</c>.
    /// </summary>
    internal static async Task<EmbeddedBroker> StartBrokerAsync(params string[] orders)
    {
        var options = new EmbeddedBrokerOptions
        {
            Topics = { ["orders"] = 1, ["invoices"] = 1 },
            Alter = static each =>
            {
                each.UseSmallInternalTopics();
                each.UseFrequentHeartbeats();
            },
        };
        var broker = await EmbeddedBroker.StartAsync(options, TestContext.Current.CancellationToken);
        var permanent = new Dictionary<string, string> { ["retention.ms"] = "-1" };
        await broker.CreateTopicAsync(
            "orders.dlq",
            configs: permanent,
            cancellationToken: TestContext.Current.CancellationToken
        );
        await broker.SendAsync("orders", orders);
        return broker;
    }

    /// <summary>Sends records of one key, in this order.</summary>
    internal static Task SendAsync(this EmbeddedBroker broker, string topic, params string[] values) =>
        broker.BootstrapServers.SendAsync(topic, values);

    /// <inheritdoc cref="SendAsync(EmbeddedBroker, string, string[])"/>
    internal static async Task SendAsync(this string servers, string topic, params string[] values)
    {
        await using var client = new RaftLogClient(servers);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var value in values)
            await producer.EnqueueAsync(topic, "key", value, ct: TestContext.Current.CancellationToken);
        await producer.FlushAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Sends orders whose key is the first letter of their value.</summary>
    internal static async Task SendKeyedAsync(this EmbeddedBroker broker, params IEnumerable<string> values)
    {
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var value in values)
            await producer.EnqueueAsync("orders", value[..1], value, ct: TestContext.Current.CancellationToken);
        await producer.FlushAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// The committed offset of the group <c>billing</c> in partition 0 of <c>orders</c>; -1 if there is none.
    /// </summary>
    internal static async Task<long> CommittedAsync(this EmbeddedBroker broker)
    {
        await using var client = new RaftLogClient(broker.BootstrapServers);
        var offsets = await client.Admin.ListGroupOffsetsAsync("billing", TestContext.Current.CancellationToken);
        return offsets.GetValueOrDefault(new TopicPartition("orders", 0), -1);
    }

    /// <summary>
    /// The value and the number of attempts of each record in <c>orders.dlq</c>, as <c>value:attempts</c>.
    /// </summary>
    internal static async Task<List<string>> DeadLettersAsync(this EmbeddedBroker broker) =>
        [
            .. (await broker.ReadRecordsAsync("orders.dlq")).Select(static r =>
                $"{r.Value}:{Encoding.UTF8.GetString(r.Headers.Single(static h => h.Key == DeadLetterHeaders.Attempts).Value!)}"
            ),
        ];

    /// <summary>The values of all records that are there now.</summary>
    internal static async Task<List<string>> ReadAsync(this EmbeddedBroker broker, string topic) =>
        [.. (await broker.ReadRecordsAsync(topic)).Select(static r => r.Value!)]; // the tests send no tombstones

    /// <summary>All records that are there now.</summary>
    internal static async Task<List<ConsumedRecord<string, string>>> ReadRecordsAsync(
        this EmbeddedBroker broker,
        string topic
    )
    {
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var reader = client.CreateReader<string, string>(topic);
        var records = new List<ConsumedRecord<string, string>>();
        await foreach (
            var record in reader.ReadAsync(
                Position.Earliest,
                until: Position.End,
                TestContext.Current.CancellationToken
            )
        )
            records.Add(record);
        return records;
    }
}
