using System.Buffers;
using System.IO.Pipelines;

namespace RaftLog.Net.Polling;

/// <summary>
/// The output of a <see cref="PolledConnection"/>. A write completes when the kernel has accepted its bytes, and is not
/// copied. Cancelling a write aborts the connection, because a part of it may have been sent.
/// </summary>
internal sealed class PolledWriter(PolledSocket socket) : PipeWriter
{
    private ArrayBufferWriter<byte>? _unflushed;

    public override Memory<byte> GetMemory(int sizeHint = 0) => (_unflushed ??= new()).GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes) => (_unflushed ??= new()).Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        WriteAsync(default, cancellationToken);

    public override async ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source,
        CancellationToken cancellationToken = default
    )
    {
        using var registration = cancellationToken.UnsafeRegister(
            static writer => ((PolledWriter)writer!).CancelPendingFlush(),
            this
        );
        try
        {
            if (_unflushed is { } unflushed)
            {
                _unflushed = null;
                await socket.SendAsync(unflushed.WrittenMemory);
            }

            await socket.SendAsync(source);
            return default;
        }
        catch (ObjectDisposedException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException("the connection was closed by this broker", e);
        }
    }

    public override void CancelPendingFlush() => socket.Abort(new("A write was cancelled."));

    public override void Complete(Exception? exception = null) => _unflushed = null;
}
