using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Transfers;

if (args is not [("payments" or "ledger") and var service, var database, var servers, var transfers])
{
    Console.Error.WriteLine(
        "usage: RaftLog.Transfers payments|ledger CONNECTION_STRING BOOTSTRAP TRANSFERS_PER_ACCOUNT"
    );
    return 2;
}

// The payments service writes transfers and handles receipts. The ledger handles transfers and writes receipts.
var builder = Host.CreateApplicationBuilder();
builder
    .Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None)
    .AddSimpleConsole(static o => o.TimestampFormat = "T");
builder.Services.AddDbContextPool<Bank>(o => o.UseNpgsql(database, static npgsql => npgsql.EnableRetryOnFailure()));
builder
    .Services.AddRaftLog(o => o.BootstrapServers = servers)
    .AddOutbox<Bank>(static o => o.LeaseTimeout = TimeSpan.FromSeconds(3))
    .AddInbox<Bank>()
    .AddHandler<RecordEffect, int, string>(o =>
    {
        (o.GroupId, o.Topics) = (service, [service == "ledger" ? "transfers" : "receipts"]);
        o.Processing = new() { MaxConcurrency = 4 };
        o.SessionTimeout = TimeSpan.FromSeconds(6);
    });
if (service == "payments")
    builder.Services.AddHostedService(provider => new Payments(
        provider,
        int.Parse(transfers, CultureInfo.InvariantCulture)
    ));
using var host = builder.Build();
await using (var scope = host.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<Bank>().Database.EnsureCreatedAsync();
await host.RunAsync();
return 0;
