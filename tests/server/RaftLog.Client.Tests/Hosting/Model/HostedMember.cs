using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>An application whose handler writes one output record for each input record.</summary>
internal sealed class HostedMember(ModelRunState scene, string name) : Member(scene, name)
{
    internal override void PrepareCrash()
    {
        foreach (var faults in Scene.Cluster.FaultsOf())
            faults.DisconnectClient(Name);
    }

    internal override async Task RunAsync(CancellationToken stop)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.Configure<HostOptions>(static o => o.ShutdownTimeout = TimeSpan.FromHours(1));
        builder.Services.AddSingleton(this).AddSingleton(Scene.History.LoggerOf(Name));
        builder.Services.Configure<ConsoleLifetimeOptions>(static o => o.SuppressStatusMessages = true);
        var raftLog = builder.Services.AddRaftLog(options =>
        {
            Scene.Configure(options, Name);
            RefreshOften(options);
        });
        raftLog.AddProducer<string, string>(o =>
            o.DeliveryTimeout = TimeSpan.FromMilliseconds(Scene.Workload.DeliveryTimeoutMs)
        );
        if (Scene.Workload.Style == MemberStyle.Hosted)
            raftLog.AddHandler<Handler, string, Item>(Configure);
        else if (Scene.Workload.IsQueue)
            raftLog.AddQueueHandler<Handler, string, Item>(ConfigureQueue);
        else
            raftLog.AddExactlyOnceHandler<Handler, string, Item>(
                Configure,
                new() { TransactionTimeout = ModelRunState.TransactionTimeout }
            );

        var host = builder.Build();
        await using ((IAsyncDisposable)host)
        {
            await host.StartAsync(CancellationToken.None);
            await new TaskCompletionSource()
                .Task.WaitAsync(stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            await host.StopAsync(CancellationToken.None);
        }
    }

    private void Configure(HandlerOptions<string, Item> options)
    {
        (options.GroupId, options.Topics, options.DeadLetterTopic) = (Scene.Group, [Scene.Input], Scene.DeadLetters);
        (options.AttemptsMax, options.RetryBackoff, options.RetryBackoffMax) = (
            2,
            TimeSpan.FromMilliseconds(50),
            TimeSpan.FromMilliseconds(500)
        );
        (options.SessionTimeout, options.HandoverTimeMax) = (ModelCluster.SessionTimeout, TimeSpan.FromHours(1));
        options.Processing = new() { Ordering = Scene.Workload.Ordering, MaxConcurrency = 4 };
        options.ValueDeserializer = NewDeserializer();
    }

    private void ConfigureQueue(ShareConsumerOptions<string, Item> options)
    {
        (options.GroupId, options.Topics, options.ValueDeserializer) = (Scene.Group, [Scene.Input], NewDeserializer());
        (options.MaxConcurrency, options.Prefetch) = (4, Scene.Workload.Ordering == Ordering.None ? 8 : 0);
    }

    private ItemDeserializer NewDeserializer() =>
        new(
            Scene.Ledger,
            static item =>
            {
                item.IsProcessed = true;
                ItemDeserializer.Reject(item);
            },
            usesRegistry: true
        );

    /// <summary>
    /// A record that may become a dead letter counts as processed. The end of the run checks that it has an output or a
    /// dead letter.
    /// </summary>
    private sealed class Handler(HostedMember member, Producer<string, string> producer)
        : IRecordHandler<string, Item>,
            IExactlyOnceHandler<string, Item>,
            IQueueHandler<string, Item>
    {
        public ValueTask HandleAsync(ShareDelivery<string, Item> delivery, CancellationToken ct) =>
            HandleAsync(delivery.Record, ct);

        public async ValueTask HandleAsync(ConsumedRecord<string, Item> record, CancellationToken ct)
        {
            var item = Entry.Of(record).Item;
            await member.WorkAsync(record);
            item.IsProcessed = true;
            var delivery = await producer.EnqueueAsync(member.Scene.Output, "key", item.Output, ct: ct);
            await producer.FlushAsync(ct);
            await Sender.CheckFlushedAsync(member.Scene.History, member.Name, item, delivery);
        }

        public async ValueTask HandleAsync(
            ConsumedRecord<string, Item> record,
            IRecordOutput output,
            CancellationToken ct
        )
        {
            var item = Entry.Of(record).Item;
            await member.WorkAsync(record);
            item.IsProcessed = true;
            output.Add(member.Scene.Output, "key", item.Output);
        }
    }
}
