using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Outbox;
using RaftLog.Client.EntityFrameworkCore;

var file = Path.Combine(Directory.CreateTempSubdirectory("outbox-sample-").FullName, "shop.db");
var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Critical);
builder.Services.AddDbContextPool<Shop>(o => o.UseSqlite($"Data Source={file}"));
builder
    .Services.AddRaftLog(o => o.BootstrapServers = args.FirstOrDefault() ?? "localhost:9092")
    .AddOutbox<Shop>()
    .AddOutboxHealthCheck<Shop>()
    .AddInbox<Shop>()
    .AddHandler<BillOrders, string, string>(o => (o.GroupId, o.Topics) = ("shop-billing", ["shop-orders"]));
builder.Services.AddHostedService<Checkout>();
using var host = builder.Build();

// A real service applies its migrations instead.
await using (var scope = host.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<Shop>().Database.EnsureCreatedAsync();
await host.RunAsync();
