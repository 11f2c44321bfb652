using Microsoft.Extensions.Logging;
using RaftLog.Client;
using RaftLog.OutboxLoads;

if (args is not [("raftlog" or "wolverine" or "wolverine-tuned" or "backlog") and var name, var server, var servers])
{
    Console.Error.WriteLine(
        "usage: RaftLog.OutboxLoads raftlog|wolverine|wolverine-tuned|backlog CONNECTION_STRING BOOTSTRAP"
    );
    return 2;
}

// Each run has its own database and topic, of one name.
var run = $"orders_{Guid.NewGuid():N}";
await using var client = new RaftLogClient(servers);
await client.Admin.CreateTopicAsync(new NewTopic(run) { Partitions = 6 });
var target = new Target($"{server};Database={run}", servers, run);
var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Error);
IOutbox outbox = name.StartsWith("wolverine", StringComparison.Ordinal)
    ? new WolverineOutbox(target, isTuned: name == "wolverine-tuned")
    : new RaftLogOutbox(target);
outbox.Register(builder);
using var host = builder.Build();
await using (var scope = host.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<Shop>().Database.EnsureCreatedAsync();
Console.WriteLine(
    name == "backlog"
        ? await Backlog.DrainAsync(host, outbox)
        : await new Loads(host, outbox, client, run).MeasureAsync()
);
await host.StopAsync();
await using (var scope = host.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<Shop>().Database.EnsureDeletedAsync();
await client.Admin.DeleteTopicAsync(run);
return 0;
