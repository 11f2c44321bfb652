using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client;
using RaftLog.Client.Hosting;

// A work queue: failed mails are retried after a delay, and finally become dead letters.
var builder = Host.CreateApplicationBuilder(args);
builder
    .Services.AddRaftLog(o => o.BootstrapServers = args.FirstOrDefault() ?? "localhost:9092")
    .AddQueueHandler<SendMail, string, string>(o => (o.GroupId, o.Topics) = ("mailers", ["mails"]));
using var host = builder.Build();

// An operator would run: raftlog queue create mailers mails --attempts 3 --backoff 200ms --scheduling
var client = host.Services.GetRequiredService<RaftLogClient>();
await client.Admin.CreateTopicAsync(
    new("mails") { Config = { ["raftlog.share.scheduling.enable"] = "true" } },
    ifNotExists: true
);
await client.Admin.CreateTopicAsync(
    new("dlq.mailers") { Config = { ["errors.deadletterqueue.group.enable"] = "true" } },
    ifNotExists: true
);
await client.Admin.AlterGroupConfigAsync(
    "mailers",
    new Dictionary<string, string?>
    {
        ["share.auto.offset.reset"] = "earliest",
        ["share.delivery.count.limit"] = "3",
        ["raftlog.share.retry.backoff.ms"] = "200",
        ["errors.deadletterqueue.topic.name"] = "dlq.mailers",
        ["errors.deadletterqueue.copy.record.enable"] = "true",
    }
);
var newLetters = Position.AtOffsets(await client.Admin.ListOffsetsAsync("dlq.mailers", Position.End));
await host.StartAsync();

var producer = client.CreateProducer<string, string>();
var later = new RecordOptions { Headers = [RecordHeaders.DeliverAt(DateTimeOffset.UtcNow.AddSeconds(1))] };
await producer.SendAsync("mails", "ada@example.com", "welcome");
await producer.SendAsync("mails", "no address", "reminder", later);

var letter = await client.CreateReader<string, string>("dlq.mailers").ReadAsync(newLetters).FirstAsync();
Console.WriteLine(
    $"dead letter after {letter.Headers.GetText("__dlq.errors.delivery.count")} attempts: {letter.Value}"
);
await host.StopAsync();

internal sealed class SendMail : IQueueHandler<string, string>
{
    public ValueTask HandleAsync(ShareDelivery<string, string> delivery, CancellationToken ct)
    {
        if (delivery.Record.Key?.Contains('@') != true)
            throw new FormatException($"'{delivery.Record.Key}' is not a mail address.");
        Console.WriteLine($"sent {delivery.Record.Value} to {delivery.Record.Key}");
        return ValueTask.CompletedTask;
    }
}
