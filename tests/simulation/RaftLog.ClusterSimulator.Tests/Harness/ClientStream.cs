using System.IO.Pipelines;
using System.Net;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>The client's end of a simulated connection to a Kafka listener.</summary>
internal sealed class ClientStream : Stream
{
    private readonly Network.Link _toBroker;
    private readonly ServerConnection _server;
    private readonly Stream _received;

    internal ClientStream(SimulatedCluster cluster, int broker, SimulatedEndpoints endpoints)
    {
        var host = cluster.NewClientHost();
        var toClient = cluster.Network.NewLink(broker, host);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
        (_toBroker, _received) = (cluster.Network.NewLink(host, broker), pipe.Reader.AsStream());
        var isClosed = false;
        _server = new ServerConnection(host, Respond, CloseInput)
        {
            RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, host),
        };
        if (endpoints.IsListening)
            cluster.World.Start(() => endpoints.ServeAsync(_server));
        else
            _server.Close();

        void Respond(byte[] bytes)
        {
            if (!isClosed)
                toClient.Send(() => _ = pipe.Writer.WriteAsync(bytes).AsTask());
        }

        void CloseInput()
        {
            isClosed = true;
            toClient.Send(() => pipe.Writer.Complete());
        }
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _received.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytes = buffer.ToArray();
        _toBroker.Send(() => _server.Receive(bytes));
        return ValueTask.CompletedTask;
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _toBroker.Send(() => _server.Close());
        base.Dispose(disposing);
    }
}
