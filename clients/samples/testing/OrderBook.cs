using RaftLog.Client;

namespace Orders.Tests;

/// <summary>What is tested here: code of an application that writes orders to a topic and finds them there.</summary>
public sealed class OrderBook(RaftLogClient client) : IAsyncDisposable
{
    private readonly Producer<string, string> _producer = client.CreateProducer<string, string>();

    public async Task PlaceAsync(string id, string what, CancellationToken ct) =>
        await _producer.SendAsync("orders", id, what, ct: ct);

    public async Task<IReadOnlyList<string>> AllAsync(CancellationToken ct)
    {
        var orders = new List<string>();
        await using var reader = client.CreateReader<string, string>("orders");
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, ct))
            orders.Add($"{record.Key}: {record.Value}");
        return orders;
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();
}
