using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Worker;

var builder = Host.CreateApplicationBuilder(args);
builder
    .Services.AddRaftLog(o => o.BootstrapServers = args.FirstOrDefault() ?? "localhost:9092")
    .AddProducer<string, string>()
    .AddHandler<BillOrders, string, string>(o =>
    {
        o.GroupId = "billing";
        o.Topics = ["orders"];
        o.AttemptsMax = 3;
        o.RetryBackoff = TimeSpan.FromMilliseconds(100);
        o.DeadLetterTopic = "orders.dlq";
    })
    .AddHandler<ReportFailures, string, string>(o =>
    {
        o.GroupId = "support";
        o.Topics = ["orders.dlq"];
    });
builder.Services.AddHostedService<Shop>();
await builder.Build().RunAsync();
