using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A client's connection to a broker. Requests and responses travel as Kafka frames.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The broker disposes its end of the connection.")]
internal sealed class KafkaConnection
{
    private readonly Queue<(
        int CorrelationId,
        ApiKey Api,
        short Version,
        TaskCompletionSource<IWireMessage?> Response
    )> _inFlight = new();
    private readonly KafkaClient _client;
    private readonly Network.Link _toBroker;
    private readonly ServerConnection _server;
    private byte[] _received = [];
    private int _correlationId;

    internal KafkaConnection(KafkaClient client, Machine broker)
    {
        var network = client.Cluster.Network;
        var toClient = network.NewLink(broker.Id, client.Host);
        (_client, _toBroker) = (client, network.NewLink(client.Host, broker.Id));
        BrokerProcess? process = null;
        _server = new ServerConnection(client.Host, Respond, () => toClient.Send(Close));
        _toBroker.Send(() =>
        {
            if ((process = broker.Process) is { Endpoints: { IsListening: true } endpoints })
                client.World.Start(() => endpoints.ServeAsync(_server));
            else
                _server.Close();
        });

        void Respond(byte[] bytes)
        {
            if (process is { Time.HasEnded: false })
                toClient.Send(() => Receive(bytes));
        }
    }

    internal bool IsClosed { get; private set; }

    /// <summary>Returns null if the connection closes first. A timeout closes the connection.</summary>
    internal async Task<IWireMessage?> SendAsync(ApiKey api, short version, IWireMessage request, TimeSpan timeout)
    {
        var frame = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(frame, api, version, ++_correlationId, _client.Name, request);
        var response = new TaskCompletionSource<IWireMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _inFlight.Enqueue((_correlationId, api, version, response));
        _toBroker.Send(() => _server.Receive(frame.WrittenSpan.ToArray()));
        using var timer = _client.Time.CreateTimer(_ => Close(), null, timeout, Timeout.InfiniteTimeSpan);
        return await response.Task;
    }

    /// <summary>The requests that were already sent may still arrive.</summary>
    internal void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        _toBroker.Send(() => _server.Close());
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
