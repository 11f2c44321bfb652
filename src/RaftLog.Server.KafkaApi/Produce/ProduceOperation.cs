using RaftLog.Protocol;
using RaftLog.Replication.Time;
using RaftLog.Replication.Writing;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>
/// An in-flight Produce request. Collects each partition's outcome from any thread, and responds when all have arrived
/// or the timeout expires.
/// </summary>
/// <remarks>
/// A batch still pending at the deadline gets REQUEST_TIMED_OUT but may commit later. The idempotence check
/// deduplicates the producer's retry (KP-9).
/// </remarks>
internal sealed class ProduceOperation : Deadline, IProduceObserver
{
    /// <summary>
    /// The timeout for acks=0 or acks=1, which backpressure or the disk can delay. Matches clients' usual request
    /// timeout.
    /// </summary>
    private static readonly TimeSpan AppendTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly RequestContext _context;
    private readonly AckLevel _acks;
    private readonly ProduceResponseBuilder _builder;
    private readonly ProduceDependencies _dependencies;
    private readonly Batch[] _batches;
    private DecompressionBudget _decompression;
    private int _remaining;
    private bool _isFinished;

    /// <param name="acks">The required acknowledgement level.</param>
    /// <param name="builder">Collects the outcomes, in one slot per partition.</param>
    /// <param name="dependencies">Provides the deadline wheel and the metrics.</param>
    internal ProduceOperation(
        RequestContext context,
        AckLevel acks,
        ProduceResponseBuilder builder,
        ProduceDependencies dependencies
    )
    {
        _context = context;
        _acks = acks;
        _builder = builder;
        _dependencies = dependencies;
        _decompression = new(dependencies.DecompressedBytesMax);
        _batches = new Batch[builder.Slots];

        // The extra count prevents a response while the handler is still posting batches.
        _remaining = builder.Slots + 1;
    }

    /// <summary>The maximum decompressed size of the next batch. Handler thread only.</summary>
    internal int DecompressedBytesMax => _decompression.BytesMax;

    /// <summary>Counts a batch, valid or not, against the request's limit on decompression.</summary>
    internal void Validated(int bytes, int decompressedBytes) => _decompression.Charge(bytes, decompressedBytes);

    /// <summary>
    /// Records a batch's size before the batch is queued for its partition, for the metrics reported after the append.
    /// </summary>
    internal void Admitted(int slot, string topic, int bytes, int records) =>
        _batches[slot] = new Batch(topic, bytes, records);

    /// <summary>Completes a slot whose batch was rejected before being posted.</summary>
    internal void Rejected(int slot, BatchRejection rejection)
    {
        lock (_lock)
        {
            if (!TryTake(slot))
                return;
            _builder.Rejected(slot, rejection);
        }

        Release();
    }

    public void Produced(int slot, in ProduceOutcome outcome)
    {
        if (outcome is { Status: ProduceStatus.Ok, IsDuplicate: false })
        {
            // Count the batch even if the request has already timed out.
            ref readonly var batch = ref _batches[slot];
            _dependencies.Metrics.Received(batch.Topic, batch.Bytes, batch.Records);
            if (_dependencies.Taps.AreOpen && _builder.GroupOf(slot) is { } group)
                _dependencies.Taps.Produced(group, batch.Bytes, outcome.Times);
        }

        lock (_lock)
        {
            if (!TryTake(slot))
                return;
            _builder.Produced(slot, outcome);
        }

        Release();
    }

    public bool IsAwaited(int slot)
    {
        lock (_lock)
            return !_batches[slot].IsDone;
    }

    public void Paused(int slot, bool isPaused) => _context.PauseReading(isPaused);

    /// <summary>
    /// Called after all batches are queued for their partitions. Responds if all outcomes have arrived, otherwise
    /// starts the timeout.
    /// </summary>
    /// <param name="timeout">
    /// The commit timeout, used for acks=all. With acks=0, a timeout closes the connection (KP-8).
    /// </param>
    internal void Posted(TimeSpan timeout)
    {
        if (Release())
            return;
        _dependencies.Deadlines.Add(this, _acks == AckLevel.Quorum ? timeout : AppendTimeout);

        // The last outcome may have arrived before the deadline was scheduled. In that case, nothing has cancelled the
        // deadline yet.
        if (IsFinished)
            _dependencies.Deadlines.Cancel(this);
    }

    protected override void Expired()
    {
        lock (_lock)
        {
            for (var slot = 0; slot < _batches.Length; slot++)
            {
                if (TryTake(slot))
                    _builder.TimedOut(slot);
            }

            if (_isFinished)
                return;
            _isFinished = true;
        }

        Respond();
    }

    private bool IsFinished
    {
        get
        {
            lock (_lock)
                return _isFinished;
        }
    }

    private bool TryTake(int slot)
    {
        if (_batches[slot].IsDone)
            return false;
        _batches[slot].IsDone = true;
        return true;
    }

    private bool Release()
    {
        lock (_lock)
        {
            if (--_remaining > 0 || _isFinished)
                return false;
            _isFinished = true;
        }

        _dependencies.Deadlines.Cancel(this);
        Respond();
        return true;
    }

    private void Respond()
    {
        _context.RecordError(_builder.FirstError);
        if (_dependencies.Taps.AreOpen)
            _builder.ReportRejections(_dependencies.Taps);
        if (_acks != AckLevel.None)
            _builder.Respond(_context);
        else if (_builder.FirstError == ErrorCode.None)
            _context.CompleteWithoutResponse();
        // With acks=0, closing the connection is the only way to signal a failure (KP-8).
        else
            _context.CloseConnection();
    }

    private record struct Batch(string Topic, int Bytes, int Records)
    {
        /// <summary>True once the batch's outcome is in the response. Guarded by the lock.</summary>
        internal bool IsDone { get; set; }
    }
}
