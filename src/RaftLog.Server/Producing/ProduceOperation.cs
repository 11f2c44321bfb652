using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Time;
using RaftLog.Server.Handlers;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Producing;

/// <summary>
/// One Produce request on its way: collects the outcome of each partition, from whichever thread it comes, and answers when the last is
/// there or the client's patience ends.
/// </summary>
/// <remarks>
/// A batch that is still on its way at the deadline is answered REQUEST_TIMED_OUT and may be committed later: the producer's
/// retry meets the idempotence check (KP-9).
/// </remarks>
internal sealed class ProduceOperation : Deadline, IProduceObserver
{
    /// <summary>How long an append may take that waits for room: as long as clients usually wait for answers.</summary>
    private static readonly TimeSpan AppendPatience = TimeSpan.FromSeconds(30);

    /// <summary>A request may decompress this much, plus <see cref="CompressionRatioMax"/> times its size.</summary>
    private const long DecompressedBytesMin = 128 << 20;
    private const long CompressionRatioMax = 32;

    private readonly Lock _lock = new();
    private readonly RequestContext _context;
    private readonly AckLevel _acks;
    private readonly ProduceAnswers _answers;
    private readonly HandlerServices _services;
    private readonly Batch[] _batches;
    private long _decompressionLeft = DecompressedBytesMin;
    private int _remaining;
    private bool _isFinished;

    /// <param name="context">The request.</param>
    /// <param name="acks">When its partitions are answered.</param>
    /// <param name="answers">Where the outcomes go; one slot per partition of the request.</param>
    /// <param name="services">Where its deadline waits, and who counts.</param>
    internal ProduceOperation(RequestContext context, AckLevel acks, ProduceAnswers answers, HandlerServices services)
    {
        _context = context;
        _acks = acks;
        _answers = answers;
        _services = services;
        _batches = new Batch[answers.Slots];

        // One for the handler, so that nothing is answered while it is still posting.
        _remaining = answers.Slots + 1;
    }

    /// <summary>The most that the next batch may decompress to. For the handler's thread.</summary>
    internal int DecompressedBytesMax => (int)Math.Clamp(_decompressionLeft, 0, _services.DecompressedBytesMax);

    /// <summary>Counts a batch, valid or not, against the request's limit on decompression.</summary>
    internal void Validated(int bytes, int decompressedBytes) => _decompressionLeft += (CompressionRatioMax * bytes) - decompressedBytes;

    /// <summary>A partition's batch is about to be posted. Says what it comes to, for the metrics once it is appended.</summary>
    internal void Admitted(int slot, string topic, int bytes, int records) => _batches[slot] = new Batch(topic, bytes, records);

    /// <summary>A partition's batch was not even posted.</summary>
    internal void Refused(int slot, BatchRefusal refusal)
    {
        lock (_lock)
        {
            if (!TryTake(slot)) return;
            _answers.Refused(slot, refusal);
        }

        Release();
    }

    /// <inheritdoc/>
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        if (outcome is { Status: ProduceStatus.Ok, IsDuplicate: false })
        {
            // Whether or not anybody still waits for its answer.
            ref readonly var batch = ref _batches[slot];
            _services.Metrics.Received(batch.Topic, batch.Bytes, batch.Records);
            if (_services.Taps.AreOpen && _answers.GroupOf(slot) is { } group) _services.Taps.Produced(group, batch.Bytes, outcome.Times);
        }

        lock (_lock)
        {
            if (!TryTake(slot)) return;
            _answers.Produced(slot, outcome);
        }

        Release();
    }

    /// <inheritdoc/>
    public bool IsAwaited(int slot)
    {
        lock (_lock) return !_batches[slot].IsDone;
    }

    /// <inheritdoc/>
    public void Paused(int slot, bool isPaused) => _context.PauseReading(isPaused);

    /// <summary>Every partition has been posted: answers when all outcomes are there, otherwise waits for them.</summary>
    /// <param name="patience">How long to wait for a commit. At the end of any patience, a producer that wants no answer loses its connection (KP-8).</param>
    internal void Posted(TimeSpan patience)
    {
        if (Release()) return;
        _services.Deadlines.Add(this, _acks == AckLevel.Quorum ? patience : AppendPatience);

        // The last outcome may have come in between, and found nothing to cancel.
        if (IsFinished) _services.Deadlines.Cancel(this);
    }

    /// <inheritdoc/>
    protected override void Expired()
    {
        lock (_lock)
        {
            for (var slot = 0; slot < _batches.Length; slot++)
            {
                if (TryTake(slot)) _answers.TimedOut(slot);
            }

            if (_isFinished) return;
            _isFinished = true;
        }

        Answer();
    }

    private bool IsFinished
    {
        get
        {
            lock (_lock) return _isFinished;
        }
    }

    private bool TryTake(int slot)
    {
        if (_batches[slot].IsDone) return false;
        _batches[slot].IsDone = true;
        return true;
    }

    private bool Release()
    {
        lock (_lock)
        {
            if (--_remaining > 0 || _isFinished) return false;
            _isFinished = true;
        }

        _services.Deadlines.Cancel(this);
        Answer();
        return true;
    }

    private void Answer()
    {
        _context.Note(_answers.FirstError);
        if (_services.Taps.AreOpen) _answers.TapRefusals();
        if (_acks != AckLevel.None) _answers.GiveTo(_context);
        else if (_answers.FirstError == ErrorCode.None) _context.RespondNothing();

        // A producer that wants no answer learns of a failure by the connection's end (KP-8).
        else _context.CloseConnection();
    }

    private record struct Batch(string Topic, int Bytes, int Records)
    {
        /// <summary>True once its outcome is in the answer; under the lock.</summary>
        internal bool IsDone { get; set; }
    }
}
