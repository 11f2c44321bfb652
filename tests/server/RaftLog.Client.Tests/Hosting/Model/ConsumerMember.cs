using System.Collections.Concurrent;
using RaftLog.Client.Consuming.Classic;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// A program that uses a <see cref="Consumer{TKey,TValue}"/> as the client's README describes, and continues after
/// documented exceptions.
/// </summary>
internal sealed class ConsumerMember(ModelRunState scene, string name) : Member(scene, name)
{
    private const int BackgroundTicks = 6;

    private readonly ConcurrentDictionary<int, bool> _assigned = [];

    /// <summary>With <see cref="AckMode.Explicit"/>: records that are acknowledged later, and out of order.</summary>
    private readonly List<ConsumedRecord<string, Item>> _held = [];
    private Producer<string, string>? _transactional;
    private volatile bool _crashes;

    private Workload Workload => Scene.Workload;

    internal override void PrepareCrash() => _crashes = true;

    internal override async Task RunAsync(CancellationToken stop)
    {
        await using var client = Scene.NewClient(Name, RefreshOften);
        var consumer = client.CreateConsumer(NewOptions());
        var background = Scene.History.Start(Name, () => FinishInBackgroundAsync(consumer, stop));
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await ConsumeAndSkipPoisonAsync(client, consumer, stop);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The member leaves.
            }
            catch (Exception e)
                when (e is RaftLogException or PlannedException or RecordFormatException { IsRetriable: true })
            {
                Scene.History.Note(Name, e.Message);
                await Scene.Clock.NextTick;
            }
        }

        await background;

        // A consumer that is disposed after losing its partitions calls no callback.
        Release(_assigned.Keys);
        if (_crashes)
            await consumer.AbandonAsync();
    }

    private ConsumerOptions<string, Item> NewOptions() =>
        new()
        {
            GroupId = Scene.Group,
            Topics = [Scene.Input],
            AckMode = Workload.AckMode,
            ValueDeserializer = new ItemDeserializer(Scene.Ledger, ItemDeserializer.Reject, usesRegistry: true),
            CommitInterval = TimeSpan.FromMilliseconds(Workload.CommitIntervalMs),
            SessionTimeout = ModelCluster.SessionTimeout,
            ProcessingTimeMax = TimeSpan.FromHours(1),
            FetchWaitMax = ModelRunState.FetchWait,
            FetchBytesMax = Workload.FetchBytes,
            AlterGroup = group =>
                Workload.Protocol switch
                {
                    GroupProtocol.ClassicEager => group with { IsClassic = true },
                    GroupProtocol.ClassicCooperative => group with
                    {
                        IsClassic = true,
                        Assignors = [StickyAssignor.Name],
                    },
                    _ => group,
                },
            OnPartitionsAssigned = (change, _) =>
            {
                foreach (var partition in change.Partitions.Where(p => _assigned.TryAdd(p.Partition, true)))
                    Scene.Ownership.Claim(Name, partition.Partition);
                return ValueTask.CompletedTask;
            },
            OnPartitionsRevoked = (change, _) =>
            {
                Release(change.Partitions.Select(static p => p.Partition));
                return ValueTask.CompletedTask;
            },
            OnPartitionsLost = (change, _) =>
            {
                Release(change.Partitions.Select(static p => p.Partition));
                Scene.Ownership.NoteLost(Name);
                return ValueTask.CompletedTask;
            },
        };

    private void Release(IEnumerable<int> partitions)
    {
        foreach (var partition in partitions.Where(p => _assigned.TryRemove(p, out _)))
        {
            lock (_held)
                _held.RemoveAll(r => r.Partition == partition);
            Scene.Ownership.Release(Name, partition);
        }
    }

    private async Task ConsumeAndSkipPoisonAsync(
        RaftLogClient client,
        Consumer<string, Item> consumer,
        CancellationToken stop
    )
    {
        try
        {
            await ConsumeAsync(client, consumer, stop);
        }
        catch (RecordFormatException e) when (!e.IsRetriable)
        {
            ModelRunState.PoisonOf(e).IsProcessed = true;
            Scene.History.Note(Name, $"skips {e.Partition.Partition}/{e.Offset}");
            await consumer.SeekAsync(
                Scene.Input,
                Position.AtOffsets(new Dictionary<int, long> { [e.Partition.Partition] = e.Offset + 1 }),
                stop
            );
        }
    }

    private async Task ConsumeAsync(RaftLogClient client, Consumer<string, Item> consumer, CancellationToken stop)
    {
        if (Workload.Style == MemberStyle.RunAsync)
        {
            await consumer.RunAsync(
                (record, _) => ProcessAsync(consumer, record),
                new() { Ordering = Workload.Ordering, MaxConcurrency = 4 },
                stop
            );
        }
        else if (Workload.Style == MemberStyle.ReadAsync)
        {
            await foreach (var record in consumer.ReadAsync(stop))
            {
                await ProcessAsync(consumer, record);
                if (Workload.AckMode == AckMode.Manual && record.Offset % 4 == 0)
                    await consumer.CommitThroughAsync(record, stop);
            }
        }
        else
        {
            await foreach (var batch in consumer.ReadBatchesAsync(stop))
            {
                foreach (var record in batch)
                    await ProcessAsync(consumer, record);
                if (Workload.AckMode == AckMode.Manual)
                    await consumer.CommitThroughAsync(batch[^1], stop);
                if (Workload.AckMode == AckMode.Transactional)
                    await TransformAsync(client, batch, stop);
            }
        }
    }

    private async ValueTask ProcessAsync(Consumer<string, Item> consumer, ConsumedRecord<string, Item> record)
    {
        var entry = Entry.Of(record);
        if (!_assigned.ContainsKey(record.Partition))
            Scene.History.Fail(Check.OneOwner, $"{Name} got {entry}, but the partition is not assigned to it");
        await WorkAsync(record);
        if (Workload.AckMode != AckMode.Explicit)
            entry.Item.IsProcessed = true;
        else if (entry.Item.Id % 3 != 0)
            Acknowledge(consumer, record);
        else
            lock (_held)
                _held.Add(record);
    }

    private static void Acknowledge(Consumer<string, Item> consumer, in ConsumedRecord<string, Item> record)
    {
        Entry.Of(record).Item.IsProcessed = true;
        consumer.Acknowledge(record);
    }

    private async Task TransformAsync(RaftLogClient client, ConsumedBatch<string, Item> batch, CancellationToken stop)
    {
        _transactional ??= client.CreateProducer<string, string>(
            new() { TransactionalId = $"{Scene.Group}-{Name}", TransactionTimeout = ModelRunState.TransactionTimeout }
        );
        try
        {
            await using var transaction = await _transactional.BeginTransactionAsync(stop);
            foreach (var record in batch)
                await transaction.EnqueueAsync(Scene.Output, "key", Entry.Of(record).Item.Output, ct: stop);
            await transaction.SendOffsetsAsync(batch, stop);
            await transaction.CommitAsync(stop);
        }
        catch (RaftLogException e)
        {
            Scene.History.Note(Name, e.Message);
            if (!e.IsFatal)
                return;
            await _transactional.DisposeAsync();
            _transactional = null;
        }
    }

    /// <summary>Acknowledges held records, or commits manually, while the reading loop waits for records.</summary>
    private async Task FinishInBackgroundAsync(Consumer<string, Item> consumer, CancellationToken stop)
    {
        while (Workload.AckMode is AckMode.Explicit or AckMode.Manual && !stop.IsCancellationRequested)
        {
            try
            {
                await Scene.Clock.WaitAsync(BackgroundTicks, stop);
                lock (_held)
                {
                    for (var i = _held.Count - 1; i >= 0; i--)
                        Acknowledge(consumer, _held[i]);
                    _held.Clear();
                }

                if (Workload.AckMode == AckMode.Manual)
                    await consumer.CommitAsync(stop);
            }
            catch (Exception e)
                when (e is RaftLogException || (e is OperationCanceledException && stop.IsCancellationRequested))
            {
                // The next round commits again.
            }
        }
    }
}
