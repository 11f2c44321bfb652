using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>
/// Runs alone: a metrics listener makes all consumers in the process look up offsets, and those requests would hit
/// other tests' faults.
/// </summary>
[Collection(nameof(Alone))]
public class ConsumerTelemetryTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_lag_grows_while_the_program_is_stuck_and_ends_with_the_consumer()
    {
        await using var admin = broker.Connect();
        var (topic, clock) = (await admin.CreateFilledAsync(1, [0, 1, 2]), new FakeTimeProvider());
        await admin.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 },
            Ct
        );
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        var consumer = client.CreateConsumer<string, int>(new() { GroupId = topic, Partitions = [new(topic, 0)] });
        using var lag = new Gauge("raftlog.client.consumer.lag", topic);
        using var position = new Gauge("raftlog.client.consumer.position", topic);

        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        Assert.Equal([("0", 2)], lag.Read());
        Assert.Equal([("0", 1)], position.Read());

        await admin.CreateProducer<string, int>().SendAsync(topic, "k", 3, ct: Ct);
        clock.Advance(TimeSpan.FromSeconds(5));
        await Waiting.UntilAsync(() => lag.Read() is [(_, 3)]);

        await consumer.DisposeAsync();
        Assert.Empty(lag.Read());
    }

    [Fact]
    public async Task A_revoked_partition_is_reported_only_by_its_new_owner()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, []);
        var options = new ConsumerOptions<string, int> { GroupId = topic, Topics = [topic] };
        await using var first = client.CreateConsumer(options);
        await using var second = client.CreateConsumer(options);
        using var position = new Gauge("raftlog.client.consumer.position", topic);
        await using var reading = Read(first);
        await Waiting.UntilAsync(() => position.Read().Count == 2);

        await using var joining = Read(second);
        await Waiting.UntilAsync(() => second.Partitions.Count == 1);

        Assert.Equal([("0", 0), ("1", 0)], position.Read().Order());
        Assert.Null(first.GetPosition(second.Partitions.Single()));

        static Background Read(Consumer<string, int> consumer) =>
            new(ct =>
                Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                    await consumer.ReadAsync(ct).FirstAsync(ct)
                )
            );
    }

    [Fact]
    public async Task The_span_of_a_batch_is_linked_to_the_trace_of_each_record()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == RaftLogTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);
        for (var i = 0; i < 2; i++)
            await client.CreateProducer<string, int>().SendAsync(topic, "k", i, ct: Ct);
        await using var consumer = client.CreateConsumer<string, int>(
            new() { GroupId = topic, Partitions = [new(topic, 0)] }
        );
        Activity? span = null;

        await Assert.ThrowsAsync<TimeoutException>(() =>
            consumer.RunBatchesAsync(
                (_, _) =>
                {
                    span = Activity.Current;
                    throw new TimeoutException();
                },
                new() { MaxRecords = 2, MaxWait = TimeSpan.FromHours(1) },
                Ct
            )
        );

        Assert.NotNull(span);
        Assert.Equal(
            ($"process {topic}", 2, ActivityStatusCode.Error),
            (span.DisplayName, span.Links.Count(), span.Status)
        );
    }

    private sealed class Gauge : IDisposable
    {
        private readonly MeterListener _listener = new();
        private readonly List<(string Partition, long Value)> _values = [];

        internal Gauge(string name, string group)
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name == name)
                    listener.EnableMeasurementEvents(instrument);
            };
            _listener.SetMeasurementEventCallback<long>(
                (_, value, tags, _) =>
                {
                    var all = new Dictionary<string, object?>(tags.ToArray());
                    if (Equals(all["messaging.consumer.group.name"], group))
                        _values.Add(($"{all["messaging.destination.partition.id"]}", value));
                }
            );
            _listener.Start();
        }

        public void Dispose() => _listener.Dispose();

        internal List<(string Partition, long Value)> Read()
        {
            _values.Clear();
            _listener.RecordObservableInstruments();
            return [.. _values];
        }
    }
}
