using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Helpers for writing and reading test topics.</summary>
internal static class Records
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Sends records one after the other, each acknowledged before the next.</summary>
    internal static async Task SendAsync(this EmbeddedBroker broker, string topic, params string[] values)
    {
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var value in values)
            await producer.SendAsync(topic, "key", value, ct: Cancel);
    }

    /// <summary>The values of all records that are there now.</summary>
    internal static async Task<List<string>> ReadAsync(this EmbeddedBroker broker, string topic)
    {
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var reader = client.CreateReader<string, string>(topic);
        var values = new List<string>();
        // The tests send no tombstones.
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, Cancel))
            values.Add(record.Value!);
        return values;
    }
}
