using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Hosting.Setup;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Feeds a queue handler. The broker delays the retries and writes the dead letters.</summary>
internal sealed class QueueLoop<TKey, TValue>(
    RaftLogClient client,
    ShareConsumerOptions<TKey, TValue> options,
    HandlerStatus status,
    HandlerPipeline pipeline,
    HandlerCall<ShareDelivery<TKey, TValue>> call,
    CancellationToken shutdownTimeout
) : IHandlerLoop
{
    /// <summary>A queue's backlog counts only while no worker holds any of its records, so this can be short.</summary>
    private static readonly TimeSpan BacklogTimeout = TimeSpan.FromMinutes(1);

    private readonly ShareConsumer<TKey, TValue> _consumer = client.CreateShareConsumer(options);
    private readonly ConcurrentDictionary<string, bool> _topicsWithDeliveryTimes = new(StringComparer.Ordinal);
    private SetupMonitor? _scheduling;
    private bool _mayListOffsets = true;

    internal HandlerSetup CreateSetup(ILogger log)
    {
        var (checks, group) = (new SetupChecks(client), options.GroupId);
        _scheduling = new(client, status, log, ct =>
            checks.FindUnscheduledTopicAsync(_topicsWithDeliveryTimes.Keys, ct)
        )
        {
            IsAdvisory = true,
        };
        return new([this], new Subscription(group, options.Topics) { IsQueue = true })
        {
            StuckAfter = options.ProcessingTimeMax,
            BacklogTimeout = BacklogTimeout,
            Monitors =
            [
                new(client, status, log, ct => checks.FindDiscardingQueueAsync(group, ct)),
                new(client, status, log, ct => checks.FindMissingQueueDeadLettersAsync(group, ct)),
                new(client, status, log, ct => checks.FindUncommittedReadsAsync(group, ct)) { IsAdvisory = true },
                _scheduling,
            ],
        };
    }

    public Task ConsumeAsync(CancellationToken stopping) => _consumer.RunAsync(HandleAsync, stopping, shutdownTimeout);

    /// <summary>A share consumer clears its failures itself.</summary>
    public Func<bool> WatchRecovery() => static () => false;

    /// <summary>Only an idle worker asks the brokers. Apache Kafka does not report the records in flight.</summary>
    public async ValueTask<IEnumerable<Backlog>> FindBacklogsAsync(CancellationToken ct)
    {
        if (status.Progress.TakeActivity() || !_mayListOffsets)
            return [];
        try
        {
            var offsets = await client.Admin.ListShareOffsetsAsync(options.GroupId, ct).ConfigureAwait(false);
            var own = offsets.Where(each => options.Topics.Contains(each.Key.Topic)).ToList();

            // Busy workers leave some partitions waiting.
            return own.TrueForAll(static each => each.Value.InFlight == 0)
                ? own.Where(static each => each.Value.Lag > each.Value.Waiting)
                    .Select(static each => new Backlog(each.Key, each.Value.StartOffset))
                : [];
        }
        catch (RaftLogException e)
        {
            // The worker reports an outage itself, and may lack the ACLs for this request.
            _mayListOffsets = !Failure.IsDenial(e);
            return [];
        }
    }

    public Task LeaveAsync() => _consumer.DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private async ValueTask HandleAsync(ShareDelivery<TKey, TValue> delivery, CancellationToken ct)
    {
        var hasDeliveryTime = delivery.Record.Headers.GetLast(DeliverAtHeader.Key) is not null;
        if (hasDeliveryTime && _scheduling is not null && _topicsWithDeliveryTimes.TryAdd(delivery.Record.Topic, true))
            await _scheduling.CheckNowAsync().ConfigureAwait(false);
        await pipeline
            .RunAsync(
                _consumer.Processor,
                call,
                delivery,
                [delivery.Record],
                [delivery.RawRecord],
                delivery.DeliveryCount,
                progress: null,
                ct
            )
            .ConfigureAwait(false);
    }
}
