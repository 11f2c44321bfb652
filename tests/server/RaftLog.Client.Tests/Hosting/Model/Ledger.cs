using System.Buffers.Text;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// The model of the input topic: which record is at which offset. The topic has no transactions, so its offsets have no
/// gaps. Thread-safe.
/// </summary>
internal sealed class Ledger(History history)
{
    private readonly Lock _gate = new();
    private readonly List<Item> _items = [];
    private readonly Dictionary<(int Partition, long Offset), Item> _log = [];
    private volatile int _epoch;

    /// <summary>
    /// Rises before and after each recreation of the topic, so it is odd during one. An observation counts only within
    /// one even epoch.
    /// </summary>
    internal int Epoch => _epoch;

    internal int NextId
    {
        get
        {
            lock (_gate)
                return _items.Count;
        }
    }

    internal Item NewItem(ItemKind kind)
    {
        lock (_gate)
        {
            _items.Add(new Item(_items.Count, kind, _epoch));
            return _items[^1];
        }
    }

    internal Item Find(ReadOnlySpan<byte> value)
    {
        if (!Utf8Parser.TryParse(value, out int id, out _))
            throw new FormatException("The value has no id.");
        lock (_gate)
            return _items[id];
    }

    /// <summary>True if the topic has not begun to be recreated since that epoch was read.</summary>
    internal bool IsStableSince(int epoch) => epoch % 2 == 0 && epoch == _epoch;

    /// <summary>Starts the next epoch, and returns the known records of the last.</summary>
    internal Entry[] NextEpoch()
    {
        lock (_gate)
        {
            var known = Known();
            _epoch++;
            _log.Clear();
            return known;
        }
    }

    /// <summary>
    /// Notes the position of a record, from an acknowledgement or a read that began in <paramref name="epoch"/>.
    /// </summary>
    internal void Locate(Entry entry, int epoch)
    {
        lock (_gate)
        {
            if (!IsStableSince(epoch) || _log.TryAdd((entry.Partition, entry.Offset), entry.Item))
                return;
            var other = _log[(entry.Partition, entry.Offset)];
            if (other != entry.Item)
                history.Fail(Check.WrittenOnceInOrder, $"{entry} has the offset of {other}");
        }
    }

    /// <summary>The records of the current topic whose positions are known.</summary>
    internal Entry[] Known()
    {
        lock (_gate)
            return [.. _log.Select(static e => new Entry(e.Value, e.Key.Partition, e.Key.Offset))];
    }

    /// <summary>Checks committed offsets whose lookup began in <paramref name="epoch"/>.</summary>
    internal void CheckCommits(IReadOnlyDictionary<int, long> committed, int epoch)
    {
        lock (_gate)
        {
            if (!IsStableSince(epoch))
                return;
            foreach (var ((partition, offset), item) in _log)
            {
                if (offset < committed.GetValueOrDefault(partition) && !item.IsProcessed)
                    history.Fail(
                        Check.NoCommitAhead,
                        $"offset {committed[partition]} is committed past unprocessed {new Entry(item, partition, offset)}"
                    );
            }
        }
    }

    /// <summary>Checks a whole log against the records that were known before it was read.</summary>
    internal void CheckLog(Entry[] known, List<Entry> log)
    {
        foreach (var lost in known.Except(log))
            history.Fail(Check.FailedSendReported, $"{lost} was acknowledged, but is not in the log");
        foreach (var copies in log.GroupBy(static e => e.Item).Where(static g => g.Count() > 1))
            history.Fail(Check.WrittenOnceInOrder, $"the log has {string.Join(" and ", copies)}");
    }
}

/// <summary>A record and its position.</summary>
internal readonly record struct Entry(Item Item, int Partition, long Offset)
{
    // There are no tombstones.
    internal static Entry Of(in ConsumedRecord<string, Item> record) =>
        new(record.Value!, record.Partition, record.Offset);

    public override string ToString() => $"{Item} at {Partition}/{Offset}";
}

/// <summary>
/// Finds the <see cref="Item"/> of a value, and calls <paramref name="onPoison"/> for a poison record.
/// </summary>
internal sealed class ItemDeserializer(Ledger ledger, Action<Item> onPoison, bool usesRegistry = false)
    : IDeserializer<Item>
{
    internal static void Reject(Item item) => throw new PlannedException(item);

    public Item Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
    {
        var item = ledger.Find(data);
        if (usesRegistry)
            item.LookUpSchema();
        if (item.Kind == ItemKind.Poison)
            onPoison(item);
        return item;
    }
}
