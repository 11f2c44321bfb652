using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Kafka;
using Wolverine.Postgresql;

namespace RaftLog.OutboxLoads;

/// <summary>Wolverine's durable outbox, with an idempotent producer and its recommended EF Core integration.</summary>
/// <param name="target">The database and the topic.</param>
/// <param name="isTuned">True to shorten the waits of Wolverine's and librdkafka's batches to a millisecond.</param>
internal sealed class WolverineOutbox(Target target, bool isTuned) : IOutbox
{
    public void Register(HostApplicationBuilder builder) =>
        builder.UseWolverine(options =>
        {
            options.UseRuntimeCompilation();
            options.PersistMessagesWithPostgresql(target.ConnectionString, "wolverine");
            options.Services.AddDbContextWithWolverineIntegration<Shop>(
                o => o.UseNpgsql(target.ConnectionString),
                "wolverine"
            );
            options
                .UseKafka(target.BootstrapServers)
                .ConfigureProducers(producer =>
                    (producer.EnableIdempotence, producer.LingerMs) = (true, isTuned ? 1 : null)
                );
            var topic = options.PublishMessage<Order>().ToKafkaTopic(target.Topic).UseDurableOutbox();
            if (isTuned)
                topic.MessageBatchTimeout(TimeSpan.FromMilliseconds(1));
        });

    public async Task PlaceAsync(IServiceProvider scope, Order order)
    {
        var outbox = scope.GetRequiredService<IDbContextOutbox<Shop>>();
        outbox.DbContext.Add(order);
        await outbox.PublishAsync(order, new DeliveryOptions { PartitionKey = order.Customer });
        await outbox.SaveChangesAndFlushMessagesAsync();
    }
}
