using System.Text.Json.Serialization;
using RaftLog.Client;
using RaftLog.Records;

await using var client = new RaftLogClient(args.FirstOrDefault() ?? "localhost:9092");
await using var producer = client.CreateProducer<string, Order>(
    new() { ValueSerializer = Serdes.Json(AppJson.Default.Order), Compression = CompressionCodec.Zstd }
);
for (var i = 1; i <= 1000; i++)
    await producer.EnqueueAsync("json-orders", $"o-{i}", new Order("coffee", i));
await producer.FlushAsync();

await using var consumer = client.CreateConsumer<string, Order>(
    new()
    {
        GroupId = "kitchen",
        Topics = ["json-orders"],
        ValueDeserializer = Serdes.Json(AppJson.Default.Order),
    }
);
var (read, cups) = (0, 0);
await foreach (var record in consumer.ReadAsync())
{
    cups += record.Value!.Cups; // nobody sends tombstones
    if (++read == 1000)
        Console.WriteLine($"{read} orders, {cups} cups");
}

/// <summary>A customer's order.</summary>
internal sealed record Order(string What, int Cups);

/// <summary>
/// The compiler writes here how orders become JSON, so that nothing has to be looked up when the program runs.
/// </summary>
[JsonSerializable(typeof(Order))]
internal sealed partial class AppJson : JsonSerializerContext;
