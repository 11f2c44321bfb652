using Confluent.Kafka;
using RaftLog.Testing;

await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["greetings"] = 1 } });

using var producer = new ProducerBuilder<string, string>(
    new ProducerConfig { BootstrapServers = broker.BootstrapServers }
).Build();
await producer.ProduceAsync("greetings", new Message<string, string> { Key = "en", Value = "hello" });

using var consumer = new ConsumerBuilder<string, string>(
    new ConsumerConfig
    {
        BootstrapServers = broker.BootstrapServers,
        GroupId = "readers",
        AutoOffsetReset = AutoOffsetReset.Earliest,
    }
).Build();
consumer.Subscribe("greetings");
var read = consumer.Consume();
Console.WriteLine($"{read.Message.Key}: {read.Message.Value}");
consumer.Close();
