using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using RaftLog.Client.Reading;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Computes the position and lag of one consumer's partitions, for GetLagAsync and for the metric gauges. Thread-safe.
/// </summary>
internal sealed class LagMonitor(ClientCore client, ConsumerFlow flow)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);
    private static readonly ConcurrentDictionary<LagMonitor, bool> Running = new();

    // The OpenTelemetry conventions have no names for the lag and position gauges.
    private static ObservableGauge<long> LagGauge { get; } =
        Instruments.Meter.CreateObservableGauge(
            "raftlog.client.consumer.lag",
            static () => Observe(static p => p.EndOffset < 0 ? null : p.Lag),
            "{message}",
            "Offsets between a consumer's position and the end of a partition."
        );

    private static ObservableGauge<long> PositionGauge { get; } =
        Instruments.Meter.CreateObservableGauge(
            "raftlog.client.consumer.position",
            static () => Observe(static p => p.Position),
            "{offset}",
            "A consumer's position in a partition."
        );

    /// <summary>
    /// Returns one measurement per owned partition of each consumer in the process. A series ends when its partition is
    /// revoked.
    /// </summary>
    /// <param name="measure">Returns null for a value that is not known yet.</param>
    private static IEnumerable<Measurement<long>> Observe(Func<PartitionLag, long?> measure) =>
        Running.Keys.SelectMany(m => m.Measure(measure));

    /// <summary>Asks the leaders for the end offsets.</summary>
    /// <exception cref="RaftLogException">A partition had no leader within the call timeout.</exception>
    internal async Task<IReadOnlyDictionary<TopicPartition, PartitionLag>> GetAsync(CancellationToken ct)
    {
        OwnedPartition[] partitions = [.. flow.Owned.Values.Where(flow.HasPosition)];
        var refreshed = Array.FindAll(partitions, static p => !p.IsEnding);
        await RefreshAsync(refreshed, ct).ConfigureAwait(false);

        // Omit partitions that were revoked during the lookup. Their lookup was cancelled, but HasPosition may still be
        // true for them.
        var cancelled = refreshed.Where(static p => p.IsEnding);
        return partitions.Except(cancelled).Where(flow.HasPosition).ToDictionary(static p => p.Id.Name, LagOf);
    }

    /// <summary>
    /// Feeds the gauges until the consumer ends. Fetch responses carry the end offsets, but a paused partition or a
    /// stuck application fetches nothing, and that is when the lag matters. So the end offsets are also looked up, as
    /// long as the lag gauge has a listener.
    /// </summary>
    internal async Task RunAsync(CancellationToken ct)
    {
        // The gauges are published when this class's static members are initialized.
        _ = PositionGauge;
        Running[this] = true;
        try
        {
            using var timer = new PeriodicTimer(RefreshInterval, client.Time);
            while (await timer.WaitForNextTickAsync(ct).ConfigureAwait(false))
            {
                if (!LagGauge.Enabled)
                    continue;

                // After a failure the gauge keeps the last known end offset.
                var led = flow.Owned.Values.Where(p =>
                    flow.HasPosition(p) && client.Metadata.View.TryGetLeader(p.Id.Name, out _)
                );
                await RefreshAsync(led, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            Running.TryRemove(this, out _);
        }
    }

    private static PartitionLag LagOf(OwnedPartition partition) =>
        new(partition.FetchState.Position, partition.EndOffset);

    private IEnumerable<Measurement<long>> Measure(Func<PartitionLag, long?> measure)
    {
        foreach (var partition in flow.Owned.Values.Where(flow.HasPosition))
        {
            if (measure(LagOf(partition)) is not { } value)
                continue;
            yield return new Measurement<long>(
                value,
                new KeyValuePair<string, object?>("messaging.system", "kafka"),
                new KeyValuePair<string, object?>("messaging.consumer.group.name", flow.Offsets.GroupId),
                new KeyValuePair<string, object?>("messaging.destination.name", partition.Id.Topic),
                new KeyValuePair<string, object?>("messaging.destination.partition.id", $"{partition.Id.Partition}")
            );
        }
    }

    /// <summary>
    /// Refreshes the end offsets with one lookup per topic and leader, so that an unreachable leader does not hide the
    /// results of the others.
    /// </summary>
    private Task RefreshAsync(IEnumerable<OwnedPartition> partitions, CancellationToken ct)
    {
        var byLeader = client.Metadata.View.ByLeader(partitions, static p => p.Id.Name);
        return Task.WhenAll(
            byLeader
                .SelectMany(static led => led.GroupBy(static p => p.Id.Topic))
                .Select(topic => RefreshTopicAsync(topic, ct))
        );
    }

    /// <summary>
    /// Refreshes the end offsets of one topic. Stops waiting for partitions that are revoked during the lookup, for
    /// example because the topic was deleted.
    /// </summary>
    private async Task RefreshTopicAsync(IGrouping<string, OwnedPartition> topic, CancellationToken ct)
    {
        while (topic.Where(static p => !p.IsEnding).ToList() is { Count: > 0 } owned)
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource([
                ct,
                .. owned.Select(static p => p.FetchState.EndToken),
            ]);
            try
            {
                List<int> numbers = [.. owned.Select(static p => p.Id.Partition)];
                var ends = await OffsetLookup
                    .FindAsync(client, topic.Key, Position.End, linked.Token, numbers, flow.Settings.Limits.Isolation)
                    .ConfigureAwait(false);
                foreach (var partition in owned)
                    partition.EndOffset = ends[partition.Id.Partition];
                return;
            }
            catch (OperationCanceledException) when (linked.IsCancellationRequested && !ct.IsCancellationRequested)
            {
                // A partition was revoked or repositioned by a seek. Retry with the partitions still owned.
            }
        }
    }
}
