using RaftLog.Client;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.OutboxLoads;

/// <summary>Our outbox, with its defaults.</summary>
internal sealed class RaftLogOutbox(Target target) : IOutbox
{
    public void Register(HostApplicationBuilder builder) =>
        builder
            .Services.AddDbContext<Shop>(
                o => o.UseNpgsql(target.ConnectionString),
                optionsLifetime: ServiceLifetime.Singleton
            )
            .AddRaftLog(o => o.BootstrapServers = target.BootstrapServers)
            .AddProducer<string, Order>(static o => o.ValueSerializer = Serdes.Json<Order>())
            .AddOutbox<Shop>();

    public async Task PlaceAsync(IServiceProvider scope, Order order)
    {
        var shop = scope.GetRequiredService<Shop>();
        shop.Add(order);
        await shop.AddRecordAsync(target.Topic, order.Customer, order);
        await shop.SaveChangesAsync();
    }
}
