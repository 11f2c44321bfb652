using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.State;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log.Maintenance;

namespace RaftLog.Replication.Tests.Compaction;

/// <summary>
/// Random logs of plain and transactional batches, against a model that states the rules record by record.
/// </summary>
public sealed class CompactionFilterTests
{
    private const int Seeds = 150;
    private readonly KeyMap _keys = new();

    [Fact]
    public void Retained_records_match_the_rules()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var log = new RandomLog(new Random(seed));

            var left = CarryOut(log, [log.Order], keyMapBytes: 1 << 16, crashes: null);

            Assert.Equal([$"seed {seed}", .. log.Expected()], left.SelectMany(TextRecords.Of).Prepend($"seed {seed}"));
            Assert.All(log.Order.RetainedBatchOffsets, offset =>
                Assert.Contains(left, batch => new RecordBatchHeader(batch).BaseOffset == offset)
            );
            Assert.All(left.Where(batch => TextRecords.Of(batch).Count == 0), batch =>
                Assert.True(log.Order.RetainsBatch(new RecordBatchHeader(batch).BaseOffset))
            );
        }
    }

    [Fact]
    public void The_bytes_do_not_depend_on_memory_earlier_orders_or_crashes()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var log = new RandomLog(random);
            var earlier = log.Order with { End = log.Order.Horizon, Horizon = new(log.Order.Horizon.Value / 2) };

            var atOnce = CarryOut(log, [log.Order], keyMapBytes: 1 << 16, crashes: null);
            var bitByBit = CarryOut(log, [earlier, log.Order], keyMapBytes: random.Next(64, 400), crashes: random);

            Assert.True(
                atOnce.Select(Convert.ToHexString).SequenceEqual(bitByBit.Select(Convert.ToHexString)),
                $"seed {seed}"
            );
        }
    }

    /// <summary>A crash leaves a pass partly done, with no progress recorded.</summary>
    private List<byte[]> CarryOut(RandomLog log, CompactionOrder[] orders, int keyMapBytes, Random? crashes)
    {
        byte[]?[] batches = [.. log.Batches];
        var progress = CompactionProgress.None;
        while (Array.Find(orders, order => !progress.Satisfies(order)) is { } order)
        {
            _keys.Reset(progress.End, order.End, keyMapBytes);
            var filter = new CompactionFilter(order, progress, new AbortedTransactions([.. log.Aborted]), _keys)
            {
                RemovesCommand = new PartitionState(new ProducerLimits(1)).IsRemovedByCompaction,
            };
            for (var i = progress.NextIndex.Value; i < batches.Length && filter.WantsMore; i++)
            {
                if (batches[i] is { } batch)
                    filter.IndexEntry(EntryOf(i, batch), batch);
            }

            filter.EndIndexing();
            var reached = crashes?.Next(4) == 0 ? crashes.NextInt64(filter.EndIndex.Value) : filter.EndIndex.Value;
            for (var i = 0; i < reached; i++)
            {
                if (batches[i] is not { } batch)
                    continue;
                var verdict = filter.FilterEntry(EntryOf(i, batch), batch, out var replacement);
                if (verdict != EntryAction.Keep)
                    batches[i] = verdict == EntryAction.Drop ? null : replacement.ToArray();
            }

            if (reached == filter.EndIndex.Value)
                progress = filter.Outcome;
        }

        return [.. batches.OfType<byte[]>()];
    }

    private static LogEntry EntryOf(long index, byte[] batch) =>
        new()
        {
            Kind = EntryKind.Data,
            Index = new(index),
            IndexSpan = 1,
            Term = new(1),
            BaseOffset = new RecordBatchHeader(batch).BaseOffset,
        };

    private sealed class RandomLog
    {
        private const string Marker = "marker";

        // Indexed by offset. A transaction is identified by its first offset.
        private readonly List<(string Text, int? Transaction)> _records = [];
        private readonly Dictionary<long, int> _open = [];

        internal RandomLog(Random random)
        {
            for (var i = 0; i < 40; i++)
            {
                var producer = random.Next(-1, 3);
                if (_open.ContainsKey(producer) && random.Next(2) == 0)
                    End(producer, random);
                else
                    Write(producer, random);
            }

            foreach (var producer in _open.Keys.Order().ToList())
                End(producer, random);
            var starts = Batches.ConvertAll(batch => new RecordBatchHeader(batch).BaseOffset);
            var end = random.Next(10, starts.Count);
            Order = new(
                starts[end],
                starts[random.Next(end + 1)],
                [],
                [.. starts.Take(end).Where(_ => random.Next(6) == 0)]
            );
        }

        internal List<byte[]> Batches { get; } = [];

        internal List<AbortedTransaction> Aborted { get; } = [];

        internal CompactionOrder Order { get; }

        internal IEnumerable<string> Expected() =>
            Enumerable.Range(0, _records.Count).Where(Stays).Select(at => $"{at}:{_records[at].Text}");

        private bool Stays(int at)
        {
            var (text, transaction) = _records[at];
            var isYoung = at >= Order.Horizon.Value;
            if (at >= Order.End.Value)
                return true;
            if (text == Marker)
                return isYoung
                    || Order.RetainsBatch(new(at))
                    || Enumerable.Range(0, at).Any(i => _records[i].Transaction == transaction && Stays(i));
            if (IsAborted(at))
                return false;
            if (text[0] == '=')
                return true;
            var isLatest = !Enumerable
                .Range(0, (int)Order.End.Value)
                .Any(i => i > at && !IsAborted(i) && _records[i].Text.Split('=')[0] == text.Split('=')[0]);
            return isLatest && (isYoung || text[^1] != '=');
        }

        private bool IsAborted(int at) =>
            Aborted.Exists(aborted => aborted.FirstOffset.Value == _records[at].Transaction);

        private void Write(long producer, Random random)
        {
            if (producer >= 0)
                _open.TryAdd(producer, _records.Count);
            string[] records =
            [
                .. Enumerable
                    .Range(0, random.Next(1, 6))
                    .Select(_ => $"{OrNone(20, random.Next(15))}={OrNone(4, random.Next())}"),
            ];
            var codec = (CompressionCodec)Math.Max(0, random.Next(-10, 5));
            Batches.Add(
                TextRecords.ToBatch(
                    records,
                    new()
                    {
                        BaseOffset = new(_records.Count),
                        Codec = codec,
                        ProducerId = producer,
                        IsTransactional = producer >= 0,
                    }
                )
            );
            _records.AddRange(records.Select(text => (text, producer >= 0 ? _open[producer] : (int?)null)));

            int? OrNone(int oneIn, int number) => random.Next(oneIn) == 0 ? null : number;
        }

        private void End(long producer, Random random)
        {
            var type = random.Next(3) == 0 ? ControlRecordType.Abort : ControlRecordType.Commit;
            _open.Remove(producer, out var first);
            if (type == ControlRecordType.Abort)
                Aborted.Add(new(producer, new(first), new(_records.Count)));
            Batches.Add(ControlBatch.Build(new(type, producer, 0, 0, 1000), new(_records.Count)));
            _records.Add((Marker, first));
        }
    }
}
