using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.Hosting;
using RaftLog.Testing;
using Order = RaftLog.Client.ConsumedRecord<string, string>;

namespace RaftLog.Client.Tests.Hosting;

public enum HandlerKind
{
    Record,
    Batch,
    ExactlyOnce,
    Queue,
}

/// <summary>A handler of every kind for the topic <c>orders</c>, whose body the test supplies.</summary>
internal sealed class AnyHandler(AnyHandler.Work work, IServiceProvider services)
    : IRecordHandler<string, string>,
        IBatchHandler<string, string>,
        IExactlyOnceHandler<string, string>,
        IQueueHandler<string, string>
{
    internal delegate ValueTask Work(Order order, IServiceProvider services, CancellationToken ct);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask HandleAsync(Order record, CancellationToken ct) => work(record, services, ct);

    public async ValueTask HandleAsync(IReadOnlyList<Order> records, CancellationToken ct)
    {
        foreach (var record in records)
            await work(record, services, ct);
    }

    public ValueTask HandleAsync(Order record, IRecordOutput output, CancellationToken ct) =>
        work(record, services, ct);

    public ValueTask HandleAsync(ShareDelivery<string, string> delivery, CancellationToken ct) =>
        work(delivery.Record, services, ct);

    /// <summary>Starts an application that gives a record up after two attempts.</summary>
    internal static async Task<Application> StartAsync(
        EmbeddedBroker broker,
        HandlerKind kind,
        Work work,
        IDeserializer<string>? values = null,
        Action<HandlerOptions<string, string>>? configure = null,
        TimeSpan? shutdownTime = null
    )
    {
        if (kind == HandlerKind.Queue)
        {
            await using var client = new RaftLogClient(broker.BootstrapServers);
            var configs = new Dictionary<string, string?>
            {
                ["share.auto.offset.reset"] = "earliest",
                ["share.delivery.count.limit"] = "2",
                ["share.isolation.level"] = "read_committed",
            };
            await client.Admin.AlterGroupConfigAsync("billing", configs, Ct);
        }

        return await Application.StartAsync(broker.BootstrapServers, shutdownTime, (RaftLogBuilder raftLog) =>
        {
            raftLog.AddProducer<string, string>().Services.AddSingleton(work).AddSingleton(values ?? Serdes.String);
            _ = kind switch
            {
                HandlerKind.Record => raftLog.AddHandler<AnyHandler, string, string>(Configure),
                HandlerKind.Batch => raftLog.AddBatchHandler<AnyHandler, string, string>(
                    Configure,
                    new BatchOptions { MaxWait = TimeSpan.Zero }
                ),
                HandlerKind.ExactlyOnce => raftLog.AddExactlyOnceHandler<AnyHandler, string, string>(Configure),
                _ => raftLog.AddQueueHandler<AnyHandler, string, string>(
                    static (services, o) =>
                        (o.GroupId, o.Topics, o.ValueDeserializer) = ("billing", ["orders"], ValuesOf(services))
                ),
            };
        });

        void Configure(IServiceProvider services, HandlerOptions<string, string> o)
        {
            (o.AttemptsMax, o.DeadLetterTopic, o.ValueDeserializer) = (2, "orders.dlq", ValuesOf(services));
            Application.Configure(o, configure);
        }
    }

    /// <summary>The number of leading records that the group has finished.</summary>
    internal static async Task<long> FinishedAsync(EmbeddedBroker broker, HandlerKind kind)
    {
        if (kind != HandlerKind.Queue)
            return Math.Max(0, await broker.CommittedAsync());
        await using var client = new RaftLogClient(broker.BootstrapServers);
        return (await client.Admin.ListShareOffsetsAsync("billing", Ct)).Values.Sum(static o => o.StartOffset);
    }

    private static IDeserializer<string> ValuesOf(IServiceProvider services) =>
        services.GetRequiredService<IDeserializer<string>>();
}
