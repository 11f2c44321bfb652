using System.Diagnostics;
using System.Text.Json;
using RaftLog.Client;

namespace RaftLog.OutboxLoads;

/// <summary>Measures an outbox from the start of a request until a read_committed reader has its record.</summary>
internal sealed class Loads(IHost host, IOutbox outbox, RaftLogClient client, string topic)
{
    private const int Writers = 16;
    private const int WarmUpOrders = 45_000;
    private const int BulkOrders = 20_000;
    private const int SteadyOrders = 2_000;
    private const int Orders = WarmUpOrders + BulkOrders + SteadyOrders;

    private static readonly TimeSpan SteadyInterval = TimeSpan.FromMilliseconds(5);

    private readonly long[] _startedAt = new long[Orders];
    private readonly TaskCompletionSource<long>[] _readAt =
    [
        .. Enumerable
            .Range(0, Orders)
            .Select(static _ => new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)),
    ];

    internal async Task<string> MeasureAsync()
    {
        await host.StartAsync();
        var reading = Task.Run(ReadAsync);
        await PlaceAllAsync(0, WarmUpOrders);

        var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        await PlaceAllAsync(WarmUpOrders, BulkOrders);
        var perSecond = BulkOrders / Stopwatch.GetElapsedTime(started).TotalSeconds;
        cpu = (Environment.CpuUsage.TotalTime - cpu) / BulkOrders;

        // An open loop: a slow request does not delay the next.
        using var timer = new PeriodicTimer(SteadyInterval);
        List<Task> requests = [];
        for (var id = Orders - SteadyOrders; id < Orders && await timer.WaitForNextTickAsync(); id++)
            requests.Add(PlaceAsync(id));
        await Task.WhenAll([.. requests, reading]);
        var ms = Enumerable
            .Range(Orders - SteadyOrders, SteadyOrders)
            .Select(id => Stopwatch.GetElapsedTime(_startedAt[id], _readAt[id].Task.Result).TotalMilliseconds)
            .Order()
            .ToList();
        return $"{perSecond, 6:F0} orders/s, {cpu.TotalMicroseconds, 5:F0} µs CPU each; at 200/s: p50 {ms[ms.Count / 2], 6:F1} ms, p99 {ms[ms.Count * 99 / 100], 6:F1} ms";
    }

    private async Task PlaceAllAsync(int first, int count)
    {
        await Parallel.ForAsync(
            first,
            first + count,
            new ParallelOptions { MaxDegreeOfParallelism = Writers },
            (id, _) => new(PlaceAsync(id))
        );
        await Task.WhenAll(_readAt.Skip(first).Take(count).Select(static each => each.Task));
    }

    private async Task PlaceAsync(int id)
    {
        _startedAt[id] = Stopwatch.GetTimestamp();
        await using var scope = host.Services.CreateAsyncScope();
        await outbox.PlaceAsync(scope.ServiceProvider, Order.Of(id));
    }

    private async Task ReadAsync()
    {
        await using var reader = client.CreateReader(
            topic,
            new ReaderOptions<string, Order> { ValueDeserializer = Serdes.Json<Order>(JsonSerializerOptions.Web) }
        );
        var missing = Orders;
        await foreach (var record in reader.ReadAsync(Position.Earliest))
        {
            if (record.Value is { Id: var id } && _readAt[id].TrySetResult(Stopwatch.GetTimestamp()) && --missing == 0)
                return;
        }
    }
}
