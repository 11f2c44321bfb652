using System.Buffers;
using System.IO.Pipelines;

namespace RaftLog.Net;

/// <summary>
/// Writes directly to a connection's socket, avoiding the pipe's extra copy. Small writes are copied into blocks and
/// large writes are referenced in place. A flush sends all parts in order with vectored I/O. With TLS, the parts go
/// directly to the <c>SslStream</c>.
/// </summary>
/// <remarks>
/// Not thread-safe. Nothing may be written during a flush, and a flush cannot be cancelled. A flush completes when the
/// kernel has accepted every byte, or with <see cref="FlushResult.IsCompleted"/> when the connection is lost. In both
/// cases the referenced memory is no longer read. The pipe only signals completion, which makes Kestrel close the
/// socket gracefully. The writer releases its buffers after each flush.
/// </remarks>
public sealed class GatheringWriter : PipeWriter
{
    /// <summary>The minimum length at which referencing a part is cheaper than copying it.</summary>
    public const int ReferenceBytesMin = 4096;

    private readonly Func<GatheringSend, ValueTask> _transmit;
    private readonly PipeWriter _pipe;
    private readonly MemoryPool<byte> _blocks;
    private readonly GatheringWriters _shared;
    private GatheringSend? _send;
    private bool _isBroken;

    internal GatheringWriter(
        Func<GatheringSend, ValueTask> transmit,
        PipeWriter pipe,
        MemoryPool<byte> blocks,
        GatheringWriters shared
    )
    {
        _transmit = transmit;
        _pipe = pipe;
        _blocks = blocks;
        _shared = shared;
    }

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => true;

    /// <inheritdoc/>
    public override long UnflushedBytes => _send?.Bytes ?? 0;

    /// <summary>The memory that holds the copied part of the unflushed bytes.</summary>
    public long BufferedBytes => _send?.BufferedBytes ?? 0;

    /// <summary>Bytes sent so far by the current flush. Thread-safe.</summary>
    public long SentBytes => Volatile.Read(ref _send)?.SentBytes ?? 0;

    private GatheringSend Send => _send ??= _shared.Rent();

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => Send.GetMemory(sizeHint, _blocks);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public override void Advance(int bytes) => Send.Advance(bytes);

    /// <summary>
    /// Writes array-backed bytes by reference; short inputs are copied. The bytes must not change until the next flush
    /// finishes or the writer is completed.
    /// </summary>
    public void WriteReference(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length >= ReferenceBytesMin)
            Send.AddReference(bytes);
        else
            this.Write(bytes.Span);
    }

    /// <inheritdoc/>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_send is { } send)
        {
            try
            {
                if (!_isBroken)
                    await _transmit(send);
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                _isBroken = true;
            }

            End(send);
        }

        return new FlushResult(isCanceled: false, isCompleted: _isBroken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() =>
        throw new NotSupportedException("A pending socket write cannot be cancelled: abort the connection instead.");

    /// <summary>
    /// Discards unflushed bytes and completes the connection's output. Must not be called during a flush.
    /// </summary>
    public override void Complete(Exception? exception = null)
    {
        if (_send is { } send)
            End(send);
        _pipe.Complete(exception);
    }

    private void End(GatheringSend send)
    {
        _send = null;
        _shared.Return(send);
    }
}
