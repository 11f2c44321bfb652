namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>One producer that several callers share. Checks results, order and memory. Thread-safe.</summary>
internal sealed class Sender : IAsyncDisposable
{
    private const int MemoryBytes = 8 << 10;
    private const int BatchBytes = 700;

    private readonly ModelRunState _scene;
    private readonly string _name;
    private readonly RaftLogClient _client;
    private readonly Producer<string, string> _producer;
    private readonly List<Delivery> _admitted = [];

    internal Sender(ModelRunState scene, string name)
    {
        (_scene, _name) = (scene, name);
        _client = scene.NewClient(name, static o => o.MemoryBytesMax = MemoryBytes);
        _producer = _client.CreateProducer<string, string>(
            new()
            {
                BatchBytes = BatchBytes,
                Linger = TimeSpan.FromMilliseconds(scene.Workload.LingerMs),
                DeliveryTimeout = TimeSpan.FromMilliseconds(scene.Workload.DeliveryTimeoutMs),
                Compression = scene.Workload.Compression,
            }
        );
    }

    internal long HeldBytes => _client.Core.Memory.HeldBytes;

    internal Task SendAsync(Operation.Send send)
    {
        var random = new Random(send.Seed);
        var callers = new List<Task>();
        for (var i = 0; i < send.Callers; i++)
        {
            var isOvertaken = random.Next(2) == 0;
            Draft[] drafts = [.. Enumerable.Range(0, send.Records).Select(_ => NewDraft(random))];
            callers.Add(_scene.History.Start(_name, () => CallAsync(send.Style, drafts, isOvertaken)));
        }

        return Task.WhenAll(callers);
    }

    /// <summary>Gets some plain records acknowledged in every partition, replacing those that fail.</summary>
    internal Task FillAsync(int records, CancellationToken ct) =>
        Task.WhenAll(
            Enumerable
                .Range(0, _scene.Partitions)
                .Select(p => _scene.History.Start(_name, () => FillPartitionAsync(p, records, ct)))
        );

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task FillPartitionAsync(int partition, int records, CancellationToken ct)
    {
        for (var left = records; left > 0 && !ct.IsCancellationRequested; await _scene.Clock.NextTick)
        {
            Draft[] drafts =
            [
                .. Enumerable
                    .Range(0, left)
                    .Select(_ => new Draft(_scene.Ledger.NewItem(ItemKind.Plain), "fill", partition)),
            ];
            left -= await CallAsync(SendStyle.AwaitAll, drafts);
        }
    }

    private Draft NewDraft(Random random)
    {
        var kind = random.Next(100) switch
        {
            < 3 => ItemKind.Slow,
            < 6 => ItemKind.FailsOnce,
            < 9 => ItemKind.Poison,
            < 14 => ItemKind.Oversized,
            < 17 when _scene.Workload.IsHosted => ItemKind.OversizedOutput,
            >= 98 => ItemKind.MeetsRegistryOutage,
            _ => ItemKind.Plain,
        };
        var (key, partition) = ($"key{random.Next(6)}", random.Next(60) % _scene.Partitions);
        return new Draft(_scene.Ledger.NewItem(kind), key, random.Next(3) == 0 ? null : partition);
    }

    /// <summary>
    /// Sends as one caller, and returns the number of acknowledged records. An overtaken caller flushes the shared
    /// producer after another caller has. The other callers use a flush scope.
    /// </summary>
    private async Task<int> CallAsync(SendStyle style, Draft[] drafts, bool isOvertaken = false)
    {
        var producer = isOvertaken ? _producer : _producer.CreateFlushScope();
        var results = new List<Task<Entry?>>();
        var enqueued = new List<(Item Item, Delivery Delivery)>();
        foreach (var (item, key, partition) in drafts)
        {
            var options = new RecordOptions { Partition = partition };
            if (style != SendStyle.EnqueueAndFlush)
            {
                results.Add(
                    ResultOfAsync(item, () => _producer.SendAsync(_scene.Input, key, item.Value, options).AsTask())
                );
                if (style == SendStyle.AwaitEach)
                    await results[^1];
                continue;
            }

            try
            {
                var delivery = await producer.EnqueueAsync(_scene.Input, key, item.Value, options);
                enqueued.Add((item, delivery));
                CheckMemory(delivery);
            }
            catch (RaftLogException e)
            {
                _scene.History.Note(_name, $"{item}: {e.Message}");
            }
        }

        if (enqueued.Count > 0 && isOvertaken)
            await _producer.FlushAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (enqueued.Count > 0)
            await FlushAsync(producer, enqueued);
        results.AddRange(enqueued.Select(e => ResultOfAsync(e.Item, () => e.Delivery.AsTask())));
        Entry[] written = [.. (await Task.WhenAll(results)).OfType<Entry>()];
        if (_scene.Ledger.IsStableSince(drafts[0].Item.Epoch))
            CheckOrder(written);
        return written.Length;
    }

    private async Task FlushAsync(Producer<string, string> producer, List<(Item Item, Delivery Delivery)> enqueued)
    {
        try
        {
            await producer.FlushAsync();
        }
        catch (RaftLogException)
        {
            // The failure may also be another caller's.
            return;
        }

        foreach (var (item, delivery) in enqueued)
            await CheckFlushedAsync(_scene.History, _name, item, delivery);
    }

    /// <summary>Checks a record whose caller's flush has succeeded.</summary>
    internal static async Task CheckFlushedAsync(History history, string caller, Item item, Delivery delivery)
    {
        if (!delivery.IsCompleted)
            history.Fail(Check.FailedSendReported, $"a flush of {caller} ended before {item} had a result");
        try
        {
            await delivery;
        }
        catch (RaftLogException e)
        {
            history.Fail(
                Check.FailedSendReported,
                $"a flush of {caller} succeeded, but its {item} failed: {e.Message}"
            );
        }
    }

    private async Task<Entry?> ResultOfAsync(Item item, Func<Task<RecordMetadata>> send)
    {
        try
        {
            var written = await send();
            var entry = new Entry(item, written.Partition, written.Offset);
            if (item.Kind == ItemKind.Oversized)
                _scene.History.Fail(Check.FailedSendReported, $"{entry} was acknowledged");
            _scene.Ledger.Locate(entry, item.Epoch);
            return entry;
        }
        catch (RaftLogException e)
        {
            if (item.Kind != ItemKind.Oversized)
                _scene.History.Note(_name, $"{item}: {e.Message}");
            return null;
        }
    }

    private void CheckOrder(Entry[] written)
    {
        foreach (var partition in written.GroupBy(static e => e.Partition))
        {
            foreach (
                var (first, second) in partition
                    .Zip(partition.Skip(1))
                    .Where(static pair => pair.First.Offset >= pair.Second.Offset)
            )
                _scene.History.Fail(Check.WrittenOnceInOrder, $"a caller of {_name} sent {first} before {second}");
        }
    }

    /// <summary>
    /// Also counts the admitted records without a result. Each partition frees a batch just before it reports the
    /// result.
    /// </summary>
    private void CheckMemory(Delivery delivery)
    {
        if (HeldBytes is > MemoryBytes and var held)
            _scene.History.Fail(Check.MemoryBudget, $"{_name} holds {held} of {MemoryBytes} bytes");
        lock (_admitted)
        {
            _admitted.Add(delivery);
            _admitted.RemoveAll(static d => d.IsCompleted);
            if (
                _admitted.Count * Item.ValueBytes
                > MemoryBytes + ((_scene.Partitions + 1) * (BatchBytes + Item.ValueBytes))
            )
                _scene.History.Fail(
                    Check.MemoryBudget,
                    $"{_name} has admitted {_admitted.Count} records of {Item.ValueBytes} bytes into {MemoryBytes} bytes"
                );
        }
    }

    private sealed record Draft(Item Item, string Key, int? Partition);
}
