using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client;
using RaftLog.Client.Hosting;

namespace RaftLog.HandlerLoads;

/// <summary>A new topic whose values count up from 1, and the applications that handle it.</summary>
internal sealed class Backlog(string servers) : IAsyncDisposable
{
    private readonly RaftLogClient _client = new(servers);
    private readonly string _topic = $"handled-{Guid.NewGuid():N}";

    private string DeadLetters => $"{_topic}.dlq";

    public async ValueTask DisposeAsync()
    {
        await _client.Admin.DeleteTopicAsync(_topic);
        await _client.Admin.DeleteTopicAsync(DeadLetters);
        await _client.DisposeAsync();
    }

    internal async Task FillAsync(int records, int keys, int partitions)
    {
        await _client.Admin.CreateTopicAsync(new(_topic) { Partitions = partitions });
        await _client.Admin.CreateTopicAsync(new(DeadLetters) { Partitions = 1 });
        await using var producer = _client.CreateProducer<string, int>();
        var random = new Random(1);
        for (var value = 1; value <= records; value++)
            await producer.EnqueueAsync(_topic, $"customer-{random.Next(keys)}", value);
        await producer.FlushAsync();
    }

    /// <summary>Runs an application with default options until a task ends, and then stops it in order.</summary>
    internal async Task<T> HandleAsync<T>(
        Func<int, ValueTask> work,
        Func<Task<T>> measure,
        Ordering ordering = Ordering.PerKey
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder
            .Services.AddSingleton(work)
            .AddRaftLog(o => o.BootstrapServers = servers)
            .AddHandler<Handler, string, int>(o =>
                (o.GroupId, o.Topics, o.DeadLetterTopic, o.Processing.Ordering) = (
                    _topic,
                    [_topic],
                    DeadLetters,
                    ordering
                )
            );
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var result = await measure();
        await host.StopAsync();
        return result;
    }

    private sealed class Handler(Func<int, ValueTask> work) : IRecordHandler<string, int>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, int> record, CancellationToken ct) => work(record.Value);
    }
}
