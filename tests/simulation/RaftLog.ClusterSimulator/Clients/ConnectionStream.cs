using System.IO.Pipelines;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A <see cref="ClientSocket"/> as a stream. It can be read only asynchronously.</summary>
internal sealed class ConnectionStream : Stream
{
    private readonly Pipe _received = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly ClientSocket _socket;
    private bool _isClosed;

    internal ConnectionStream(SimulatedCluster cluster, int host, int broker, SimulatedProcess process) =>
        _socket = new ClientSocket(
            cluster,
            host,
            broker,
            bytes => process.After(TimeSpan.Zero, () => Receive(bytes)),
            () => process.After(TimeSpan.Zero, Dispose)
        );

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _received.Reader.AsStream().ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _socket.Send(buffer.ToArray());
        return ValueTask.CompletedTask;
    }

    public override void Write(byte[] buffer, int offset, int count) => _socket.Send(buffer[offset..(offset + count)]);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _isClosed = true;
        _socket.Close();
        _received.Writer.Complete();
        base.Dispose(disposing);
    }

    private void Receive(byte[] bytes)
    {
        if (!_isClosed)
            _ = _received.Writer.WriteAsync(bytes).AsTask();
    }
}
