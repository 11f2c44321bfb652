using System.Diagnostics;
using System.IO.Pipelines;
using System.Threading.Tasks.Sources;
using RaftLog.Primitives;

namespace RaftLog.Net.Polling;

/// <summary>
/// The input of a <see cref="PolledConnection"/>. Reads the socket only when the application reads, so a large frame
/// can be received in place. A pending read continues on the socket thread.
/// </summary>
/// <remarks>
/// A short read has drained the socket, so the next read waits for an event without another system call. Only
/// <see cref="CancelPendingRead"/> is thread-safe.
/// </remarks>
public sealed class PolledReader : PipeReader, IValueTaskSource<ReadResult>, IValueTaskSource<int>
{
    /// <summary>
    /// A connection that keeps receiving for this long yields its thread, and queues on the thread pool.
    /// </summary>
    private static readonly long TurnTicks = Stopwatch.Frequency / 500;

    private readonly PolledSocket _socket;
    private readonly ReceiveBuffer _buffer;
    private readonly Action _resume;
    private ManualResetValueTaskSourceCore<bool> _completion;
    private CancellationToken _cancellation;
    private Exception? _failure;

    // The caller's memory during ReceiveAsync; otherwise empty.
    private Memory<byte> _destination;
    private int _receivedInPlace;
    private long _turnStartedAt;
    private bool _hasReceivedInTurn;
    private bool _isDrained = true;
    private bool _hasUnexaminedBytes;
    private bool _hasEnded;
    private bool _isCanceled;

    internal PolledReader(PolledSocket socket, SocketBlockPool blocks) =>
        (_socket, _buffer, _resume) = (socket, new ReceiveBuffer(blocks), Resume);

    private bool HasResult =>
        _hasUnexaminedBytes
        || _receivedInPlace > 0
        || _hasEnded
        || Volatile.Read(ref _isCanceled)
        || _cancellation.IsCancellationRequested;

    /// <inheritdoc/>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.CanBeCanceled)
            return ReadUntilCanceledAsync(cancellationToken);
        Begin();
        return new ValueTask<ReadResult>(this, _completion.Version);
    }

    /// <summary>Receives into the caller's memory. All bytes of earlier reads must have been consumed.</summary>
    /// <returns>
    /// The number of bytes. 0 if the stream has ended or the read was cancelled, which the next
    /// <see cref="ReadAsync"/> reports.
    /// </returns>
    public ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        Invariant.Check(_buffer.IsEmpty && !destination.IsEmpty);
        _destination = destination;
        Begin();
        return new ValueTask<int>(this, _completion.Version);
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        var hasResult = HasResult;
        result = hasResult ? TakeResult() : default;
        return hasResult;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        var bytes = _buffer.Bytes;
        var isAllConsumed = consumed.Equals(bytes.End);
        _hasUnexaminedBytes = !isAllConsumed && !bytes.Slice(examined).IsEmpty;
        _buffer.Consume(isAllConsumed ? bytes.Length : bytes.Slice(0, consumed).Length);
    }

    /// <inheritdoc/>
    public override void CancelPendingRead()
    {
        Volatile.Write(ref _isCanceled, true);
        _socket.Readable.QueueSignal();
    }

    /// <summary>Releases the buffered bytes. No read may be pending.</summary>
    public override void Complete(Exception? exception = null)
    {
        _hasEnded = true;
        _buffer.Consume(_buffer.Bytes.Length);
    }

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        _completion.GetResult(token);
        return TakeResult();
    }

    int IValueTaskSource<int>.GetResult(short token)
    {
        var bytes = _receivedInPlace;
        (_destination, _receivedInPlace) = (default, 0);
        _completion.GetResult(token);
        return _failure is null ? bytes : throw _failure;
    }

    /// <inheritdoc/>
    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    /// <inheritdoc/>
    public void OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completion.OnCompleted(continuation, state, token, flags);

    private async ValueTask<ReadResult> ReadUntilCanceledAsync(CancellationToken cancellationToken)
    {
        _cancellation = cancellationToken;
        using var registration = cancellationToken.Register(_socket.Readable.QueueSignal);
        try
        {
            return await ReadAsync(CancellationToken.None);
        }
        finally
        {
            _cancellation = default;
        }
    }

    private ReadResult TakeResult()
    {
        _cancellation.ThrowIfCancellationRequested();
        return _failure is null
            ? new ReadResult(_buffer.Bytes, Interlocked.Exchange(ref _isCanceled, false), _hasEnded)
            : throw _failure;
    }

    private void Begin()
    {
        _completion.Reset();
        Poll();
    }

    private void Resume()
    {
        (_isDrained, _hasReceivedInTurn, _turnStartedAt) = (false, false, 0);
        Poll();
    }

    /// <summary>Completes the read, or arranges for <see cref="Resume"/> to be called.</summary>
    private void Poll()
    {
        while (!HasResult)
        {
            // The last bytes and the end of the stream may share one event.
            if (_isDrained && !_socket.IsInputClosed && _socket.Readable.TryWait(_resume))
                return;
            if (IsTurnOver())
            {
                ThreadPool.UnsafeQueueUserWorkItem(static resume => resume(), _resume, preferLocal: false);
                return;
            }

            try
            {
                Receive();
            }
            catch (OutOfMemoryException e)
            {
                (_failure, _hasEnded) = (e, true);
            }
        }

        _completion.SetResult(true);
    }

    /// <summary>Most turns receive only once, so the clock starts with the second receive.</summary>
    private bool IsTurnOver()
    {
        if (!_hasReceivedInTurn)
            return false;
        var now = Stopwatch.GetTimestamp();
        if (_turnStartedAt == 0)
            _turnStartedAt = now;
        return now - _turnStartedAt >= TurnTicks;
    }

    private void Receive()
    {
        var space = _destination.IsEmpty ? _buffer.GetSpan() : _destination.Span;
        _hasEnded = _socket.TryReceive(space, out var bytes, out _failure) && bytes == 0;
        (_isDrained, _hasReceivedInTurn) = (bytes < space.Length, true);
        if (_destination.IsEmpty)
        {
            _buffer.Advance(bytes);
            _hasUnexaminedBytes = bytes > 0;
        }
        else
        {
            _receivedInPlace = bytes;
        }
    }
}
