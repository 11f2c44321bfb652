using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>The outbox's traces and metrics. Their listeners are process-wide.</summary>
[Collection(nameof(Alone))]
public class OutboxTelemetryTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_record_keeps_its_options_and_its_trace_and_gets_its_own_id()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == RaftLogTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("wide", partitions: 4, cancellationToken: Ct);
        var host = await scene.StartInstanceAsync(add: static b =>
            b.AddProducer<string, Effect>(static o => o.ValueSerializer = Serdes.Json<Effect>())
        );
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        var options = new RecordOptions
        {
            Partition = 3,
            Timestamp = DateTimeOffset.UtcNow.Date,
            Headers =
            [
                RecordHeaders.Text("größe", "1"),
                new("empty", null),
                RecordHeaders.Text(OutboxOptions.IdHeader, "copied"),
            ],
        };

        using var request = new Activity("request").Start();
        var id = await shop.AddRecordAsync("wide", "k", new Effect { Text = "tea" }, options, Ct);
        await shop.AddRecordAsync<string?, string?>("wide", null, null, new() { Partition = 3 }, Ct);
        await shop.SaveChangesAsync(Ct);

        var records = await scene.ReadRecordsAsync("wide", count: 2);
        Assert.Equal((3, options.Timestamp), (records[0].Partition, records[0].Timestamp));
        Assert.Contains("tea", records[0].Value, StringComparison.Ordinal);
        Assert.Equal(
            ["größe=1", "empty=", $"traceparent={request.Id}", $"{OutboxOptions.IdHeader}={id}"],
            records[0].Headers.Select(static each => $"{each.Key}={each.GetText()}")
        );
        Assert.Equal((null, true), (records[1].Key, records[1].IsTombstone));
    }

    [Fact]
    public async Task The_age_of_the_oldest_record_is_reported_without_a_relay()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(static o => o.RunsRelay = false);
        await Scene.UntilHealthAsync(host, "raftlog-outbox-Shop", HealthStatus.Healthy, "empty");
        await Scene.SaveAsync(host, "orders", "k:1");

        await scene.ExecuteAsync("""UPDATE "RaftLogOutbox" SET "CreatedAtMs" = "CreatedAtMs" - 3600000""");

        await Scene.UntilHealthAsync(host, "raftlog-outbox-Shop", HealthStatus.Degraded, "added 36");
        List<double> ages = [];
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, each) => each.EnableMeasurementEvents(instrument),
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, _, _) =>
            {
                if (instrument.Name == "raftlog.client.outbox.oldest_record.age")
                    ages.Add(value);
            }
        );
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.Contains(ages, static age => age >= 3600);
    }
}
