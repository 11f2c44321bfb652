using RaftLog.Client.Producing;
using RaftLog.Client.Serialization;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Producing;

/// <summary>
/// Simulates a batch queue sending to a partition over failing connections. Requests on a broken connection may still
/// arrive at any later time, in order. The sender gets responses in any order, because several threads deliver them.
/// </summary>
internal sealed class BatchQueueHistory
{
    private const int Steps = 400;
    private const int BatchBytes = 300;

    private readonly Random _random;
    private readonly ProducerSettings _settings = new(
        TimeSpan.Zero,
        BatchBytes,
        TimeSpan.Zero,
        TimeSpan.Zero,
        RecordBatchOptions.Plain
    );
    private readonly BuilderPool _builders;
    private readonly PayloadPool _pool = new(poisonOnReturn: true);
    private readonly MemoryBudget _budget = new(long.MaxValue);
    private readonly PartitionBatchQueue _line;
    private readonly ModelPartition _partition = new();
    private readonly List<(int Value, Delivery Delivery)> _records = [];
    private readonly List<Queue<byte[]>> _broken = [];
    private readonly List<(ProducerBatch Batch, ErrorCode Code, long Offset)> _answers = [];
    private Queue<(ProducerBatch Batch, byte[] Bytes)> _connection = new();
    private bool _isLed = true;
    private long _now = 1;

    internal BatchQueueHistory(int seed, long delivery)
    {
        _random = new Random(seed);
        _builders = new BuilderPool(_settings);
        var times = new ProducerTimeouts(Linger: 5, delivery, RetryBackoff: 3, RetryBackoffMax: 20);
        _line = new PartitionBatchQueue(new TopicPartition("t", 0), times, BatchBytes, TimeProvider.System, _budget);
    }

    internal async Task RunAsync(bool mayExpire)
    {
        for (var i = 0; i < Steps; i++)
            Step(_random.Next(29));
        _isLed = true;
        for (var i = 0; !_line.IsEmpty; i++)
        {
            Assert.True(i < 10_000, "The line does not get empty.");
            _now += 5;
            Send();
            while (_connection.Count > 0)
                Serve(isAnswerLost: false);
            while (_answers.Count > 0)
                Hear();
        }

        while (_broken.Count > 0)
            ServeLate();
        await CheckAsync(mayExpire);
    }

    private void Step(int choice)
    {
        _now++;
        switch (choice)
        {
            case < 10:
                Add();
                break;
            case < 15:
                Send();
                break;
            case < 19:
                Serve(isAnswerLost: _random.Next(8) == 0);
                break;
            case < 24:
                Hear();
                break;
            case 24:
                Cut();
                break;
            case 25:
                ServeLate();
                break;
            case 26:
                Elect();
                break;
            case 27:
                _now += 10;
                break;
            default:
                if (_line.Expire(_now, static (_, _) => { }) is { } closed)
                    closed.Seal(_pool);
                break;
        }
    }

    private void Add()
    {
        var value = _records.Count;
        if (_random.Next(40) == 0)
            value = -value - 1;
        var record = new SerializedRecord();
        record.Write(
            "t",
            Array.Empty<byte>(),
            Serdes.ByteArray,
            BitConverter.GetBytes(value),
            isTombstone: false,
            Serdes.ByteArray
        );
        var (delivery, full, _) = _line.Append(record, _now, [], 60, send: null, _builders, _now);
        Assert.True(_budget.TryTake(60));
        full?.Seal(_pool);
        _records.Add((value, delivery));
    }

    private void Send()
    {
        while (_line.TryTake(producerId: 7, _now) is { } batch)
        {
            if (!batch.IsSealed)
                batch.Seal(_pool);
            batch.WriteSequence();
            _connection.Enqueue((batch, batch.Memory.ToArray()));
        }
    }

    private void Serve(bool isAnswerLost)
    {
        if (!_connection.TryDequeue(out var sent))
            return;
        var (code, offset) = _isLed ? _partition.Append(sent.Bytes) : (ErrorCode.NotLeaderOrFollower, -1);
        _answers.Add((sent.Batch, isAnswerLost ? LostAnswer() : code, offset));
    }

    /// <summary>
    /// An error for a batch that may have been written. A leader that steps down does not know the outcome of its
    /// appends.
    /// </summary>
    private ErrorCode LostAnswer() => _random.Next(2) == 0 ? ErrorCode.RequestTimedOut : ErrorCode.NotLeaderOrFollower;

    private void Hear()
    {
        if (_answers.Count == 0)
            return;
        var next = _random.Next(_answers.Count);
        var (batch, code, offset) = _answers[next];
        _answers.RemoveAt(next);
        Answer(batch, code, offset);
    }

    private void Cut()
    {
        var sent = _connection;
        _connection = new Queue<(ProducerBatch Batch, byte[] Bytes)>();
        if (sent.Count == 0)
            return;
        _broken.Add(new Queue<byte[]>(sent.Select(static s => s.Bytes)));
        foreach (var (batch, _) in sent)
            Answer(batch, ErrorCode.NetworkException, -1);
    }

    /// <summary>
    /// Changes the leader. The old leader also returns an error for appended but unacknowledged batches.
    /// </summary>
    private void Elect()
    {
        _isLed = _random.Next(3) > 0;
        if (_isLed)
            return;
        for (var i = 0; i < _answers.Count; i++)
        {
            if (_answers[i].Code == ErrorCode.None)
                _answers[i] = (_answers[i].Batch, ErrorCode.NotLeaderOrFollower, -1);
        }
    }

    private void ServeLate()
    {
        if (_broken.Count == 0)
            return;
        var late = _broken[_random.Next(_broken.Count)];
        _partition.Append(late.Dequeue());
        if (late.Count == 0)
            _broken.Remove(late);
    }

    private void Answer(ProducerBatch batch, ErrorCode code, long offset)
    {
        var verdict = ProduceErrorClassifier.Of(code);
        if (verdict == BatchAttemptOutcome.Written)
        {
            _line.OnWritten(batch, offset, _now);
        }
        else if (_line.OnNotWritten(batch, verdict, new Problem(code), _now))
        {
            var problem =
                batch.IsSplitWithUnknownOutcome && verdict == BatchAttemptOutcome.OutOfOrder
                    ? PartitionBatchQueue.UnknownOutcome
                    : new Problem(code);
            if (batch.Count > 1 && ProduceErrorClassifier.IsRecordError(code))
                _line.Replace(batch, batch.Split(RecordBatchOptions.Plain, _pool), _now);
            else
                _line.Fail(batch, new RaftLogException("Sending", problem, TimeSpan.Zero), _now);
        }
    }

    private async Task CheckAsync(bool mayExpire)
    {
        // Written once and in order: the values ascend.
        for (var i = 1; i < _partition.Log.Count; i++)
            Assert.True(_partition.Log[i - 1] < _partition.Log[i], string.Join(' ', _partition.Log));
        foreach (var (value, delivery) in _records)
        {
            Assert.True(delivery.IsCompleted);
            try
            {
                Assert.Equal(value, _partition.Log[(int)(await delivery).Offset]);
            }
            catch (RaftLogException failure)
            {
                if (failure.Message.Contains("the broker rejected the retry", StringComparison.Ordinal))
                    continue;
                Assert.Equal(value < 0 && !mayExpire, failure.ErrorCode == ErrorCode.InvalidRecord && !mayExpire);
                Assert.True(mayExpire || value < 0, failure.Message);
            }
        }

        Assert.Equal(0, _budget.HeldBytes);
    }
}
