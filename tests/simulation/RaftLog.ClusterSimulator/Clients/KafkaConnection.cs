using System.Buffers;
using System.Buffers.Binary;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A client's connection to a broker. Requests and responses travel as Kafka frames.</summary>
internal sealed class KafkaConnection
{
    private readonly Queue<(
        int CorrelationId,
        ApiKey Api,
        short Version,
        TaskCompletionSource<IWireMessage?> Response
    )> _inFlight = new();
    private readonly KafkaClient _client;
    private readonly ClientSocket _socket;
    private byte[] _received = [];
    private int _correlationId;

    internal KafkaConnection(KafkaClient client, int broker) =>
        (_client, _socket) = (client, new ClientSocket(client.Cluster, client.Host, broker, Receive, Close));

    internal bool IsClosed { get; private set; }

    /// <summary>Returns null if the connection closes first. A timeout closes the connection.</summary>
    internal async Task<IWireMessage?> SendAsync(ApiKey api, short version, IWireMessage request, TimeSpan timeout)
    {
        var frame = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(frame, api, version, ++_correlationId, _client.Name, request);
        var response = new TaskCompletionSource<IWireMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _inFlight.Enqueue((_correlationId, api, version, response));
        _socket.Send(frame.WrittenSpan.ToArray());
        using var timer = _client.Time.CreateTimer(_ => Close(), null, timeout, Timeout.InfiniteTimeSpan);
        return await response.Task;
    }

    /// <summary>The requests that were already sent may still arrive.</summary>
    internal void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        _socket.Close();
        while (!_client.Time.HasEnded && _inFlight.TryDequeue(out var request))
            request.Response.SetResult(null);
    }

    private void Receive(byte[] bytes)
    {
        const int PrefixBytes = sizeof(int);
        _received = [.. _received, .. bytes];
        while (!IsClosed && BinaryPrimitives.TryReadInt32BigEndian(_received, out var size))
        {
            if (_received.Length < PrefixBytes + size)
                return;
            var frame = _received.AsMemory(PrefixBytes, size);
            _received = _received[(PrefixBytes + size)..];
            var (correlationId, api, version, waiting) = _inFlight.Dequeue();
            var status = ResponseDecoder.TryDecode(frame, api, version, out var header, out var response);
            if (status != DecodeStatus.Done || header.CorrelationId != correlationId)
                _client.World.Fail(
                    "ResponsesMatchRequests",
                    $"{api} {correlationId} got {status} {header.CorrelationId}"
                );
            waiting.SetResult(response);
        }
    }
}
