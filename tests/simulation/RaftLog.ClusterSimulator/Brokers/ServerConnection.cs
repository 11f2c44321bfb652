using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>The broker's end of a client connection.</summary>
/// <param name="clientHost">Serves as the client's port.</param>
/// <param name="send">Sends bytes to the client.</param>
/// <param name="close">Tells the client that the connection has closed. Called once.</param>
internal sealed class ServerConnection(int clientHost, Action<byte[]> send, Action close)
    : ConnectionContext,
        IDuplexPipe
{
    private readonly Pipe _input = new(
        new PipeOptions(
            readerScheduler: PipeScheduler.Inline,
            pauseWriterThreshold: 0,
            useSynchronizationContext: false
        )
    );
    private readonly CancellationTokenSource _closed = new();
    private bool _isClosed;

    public override string ConnectionId { get; set; } = "";

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override EndPoint? RemoteEndPoint { get; set; } = new IPEndPoint(IPAddress.Loopback, clientHost);

    public override CancellationToken ConnectionClosed => _closed.Token;

    public override IDuplexPipe Transport
    {
        get => this;
        set => throw new NotSupportedException("TLS is not simulated.");
    }

    public PipeReader Input => _input.Reader;

    public PipeWriter Output { get; } = new Writer(send);

    public override void Abort(ConnectionAbortedException abortReason) => Close(abortReason);

    public override async ValueTask DisposeAsync()
    {
        Close();
        _closed.Dispose();
        await base.DisposeAsync();
    }

    internal void Receive(byte[] bytes)
    {
        if (!_isClosed)
            _ = _input.Writer.WriteAsync(bytes).AsTask();
    }

    /// <summary>Like Kestrel, this notifies the connection's reader on the thread pool.</summary>
    internal void Close(Exception? reason = null)
    {
        if (_isClosed)
            return;
        _isClosed = true;
        close();
        _ = _closed.CancelAsync();
        _ = Task.Run(() => _input.Writer.Complete(reason));
    }

    private sealed class Writer(Action<byte[]> send) : PipeWriter
    {
        private readonly ArrayBufferWriter<byte> _unsent = new();

        public override bool CanGetUnflushedBytes => true;

        public override long UnflushedBytes => _unsent.WrittenCount;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unsent.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _unsent.GetSpan(sizeHint);

        public override void Advance(int bytes) => _unsent.Advance(bytes);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            Complete();
            return default;
        }

        public override void CancelPendingFlush() { }

        public override void Complete(Exception? exception = null)
        {
            if (_unsent.WrittenCount > 0)
                send(_unsent.WrittenSpan.ToArray());
            _unsent.ResetWrittenCount();
        }
    }
}
