using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using RaftLog.Fuzz.Mutation;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Server.KafkaApi.Legacy;

namespace RaftLog.Fuzz.Targets;

/// <summary>
/// Fuzzes the conversion of legacy message sets. An accepted set must give a well-formed batch, which survives the
/// conversion to messages and back.
/// </summary>
internal sealed class MessageSetTarget : FuzzTarget
{
    private readonly SortedDictionary<BatchValidationResult, long> _results = [];

    public override string Name => "message-sets";

    public override string Summary => "message formats v0 and v1, with all their codecs";

    public override void Prepare(ulong seed) { }

    public override FuzzWorker CreateWorker() => new Worker();

    public override void Collect(FuzzWorker worker)
    {
        foreach (var (result, count) in ((Worker)worker).Results)
            _results[result] = _results.GetValueOrDefault(result) + count;
    }

    public override string Describe() => string.Join(", ", _results.Select(static each => $"{each.Key} {each.Value}"));

    public override IEnumerable<FuzzCheck> Judge(long executions) =>
        [
            new(
                "each of the eight results of a conversion is met",
                _results.Count == 8 || executions < 20_000,
                Describe()
            ),
        ];

    private sealed class Worker : FuzzWorker
    {
        private const int DecompressedBytesMax = 64 * 1024;
        private const int CrcAt = 12;

        private readonly FuzzBuffer _buffer = new();

        public Dictionary<BatchValidationResult, long> Results { get; } = [];

        public override void Execute(FuzzRandom random)
        {
            _buffer.Load(MakeSet(random, depth: 0));
            var bytesMax = random.OneIn(8) ? 100 : DecompressedBytesMax;
            var converter = new UpConverter(bytesMax, nowMs: 1);
            var result = converter.Convert(_buffer.Span, out var batch);
            Results[result] = Results.GetValueOrDefault(result) + 1;
            OracleException.Require(converter.DecompressedBytes <= bytesMax, "the limit on decompression holds");
            if (result != BatchValidationResult.Valid)
                return;
            var messages = ToMessages(batch);
            OracleException.Require(
                new UpConverter(int.MaxValue, nowMs: 1).Convert(messages, out var again) == BatchValidationResult.Valid
                    && ToMessages(again).SequenceEqual(messages),
                "the records survive a round trip"
            );
        }

        public override string DescribeInput() => Hex(_buffer.Span);

        private static ReadOnlySpan<byte> ToMessages(byte[] batch)
        {
            var partition = new FetchedMessages(new("t", 0), offset: 0, int.MaxValue);
            var converter = new DownConverter(magic: 1, int.MaxValue);
            converter.LimitTo(int.MaxValue, mayExceedLimits: false);
            var error = converter.Convert(batch, partition);
            OracleException.Require(
                error == ErrorCode.None && partition.Position == new RecordBatchHeader(batch).RecordsCount,
                $"a converted batch yields {error} after {partition.Position} records"
            );
            return partition.Messages.WrittenSpan;
        }

        private byte[] MakeSet(FuzzRandom random, int depth) =>
            [.. Enumerable.Range(0, random.Next(4)).SelectMany(_ => MakeMessage(random, depth))];

        /// <summary>A mutated message usually gets a valid CRC, and is then compressed intact by its wrapper.</summary>
        private byte[] MakeMessage(FuzzRandom random, int depth)
        {
            var codec =
                depth < 2 && random.OneIn(depth == 0 ? 2 : 16) ? (CompressionCodec)random.Between(1, 4) : default;
            var (value, output) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
            RecordCompression.Compress(
                codec,
                codec == default ? new byte[random.Next(80)] : MakeSet(random, depth + 1),
                value
            );
            new LegacyMessage
            {
                Magic = (byte)random.Next(2),
                Attributes = (BatchAttributes)codec,
                Timestamp = random.Next(1000),
                Key = random.OneIn(2) ? null : new byte[random.Next(8)],
                Value = value.WrittenSpan,
            }.WriteTo(output, offset: 0);
            _buffer.Load(output.WrittenSpan);
            if (random.OneIn(3))
                new Mutator(random, _buffer).Mutate(0, [8, 11, 16, 17, 21, 29], output.WrittenSpan);
            _buffer.Truncate(2048);
            if (_buffer.Length > LegacyMessage.MagicAt && !random.OneIn(16))
                BinaryPrimitives.WriteUInt32BigEndian(
                    _buffer.Span[CrcAt..],
                    Crc32.HashToUInt32(_buffer.Span[LegacyMessage.MagicAt..])
                );
            return _buffer.Span.ToArray();
        }
    }
}
