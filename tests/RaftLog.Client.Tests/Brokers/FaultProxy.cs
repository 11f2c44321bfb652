using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// A proxy in front of a broker, which advertises the proxy's address. Forwards requests and responses, and injects the
/// faults that a test has planned for the next requests of an API.
/// </summary>
internal sealed class FaultProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<ApiKey, ConcurrentQueue<(Fault Fault, Task Release)>> _faults = new();
    private readonly ConcurrentDictionary<TcpClient, bool> _open = new();
    private readonly Task _accepting;
    private readonly TaskCompletionSource _thaw = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _heldResponseGate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal FaultProxy()
    {
        _listener.Start();
        _accepting = AcceptAllAsync();
    }

    internal string Address => _listener.LocalEndpoint.ToString()!; // the socket is bound

    /// <summary>The upstream broker.</summary>
    internal IPEndPoint? Broker { get; set; }

    /// <summary>Simulates a frozen broker: connections and requests are accepted, but get no response.</summary>
    internal bool IsFrozen { get; set; }

    /// <summary>The number of requests received per API.</summary>
    internal ConcurrentDictionary<ApiKey, int> Requests { get; } = new();

    /// <summary>Called with each request's API and frame.</summary>
    internal Action<ApiKey, byte[]>? OnRequest { get; set; }

    /// <summary>Plans a fault for each of the next requests of an API.</summary>
    internal void Plan(ApiKey api, params Fault[] faults)
    {
        var planned = _faults.GetOrAdd(api, static _ => new ConcurrentQueue<(Fault Fault, Task Release)>());
        foreach (var fault in faults)
            planned.Enqueue((fault, _heldResponseGate.Task));
    }

    /// <summary>Drops an API's unused faults.</summary>
    internal void ClearFaults(ApiKey api) => _faults.TryRemove(api, out _);

    /// <summary>Releases held responses, including those that have not arrived yet.</summary>
    internal void ReleaseHeldResponses() =>
        Interlocked
            .Exchange(
                ref _heldResponseGate,
                new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
            )
            .SetResult();

    /// <summary>
    /// Drops all planned faults, and the connections on which a finished test's requests could still arrive.
    /// </summary>
    internal void Reset()
    {
        DisconnectAll();
        _faults.Clear();
        OnRequest = null;
        ReleaseHeldResponses();
    }

    /// <summary>Cuts all connections.</summary>
    internal void DisconnectAll()
    {
        foreach (var connection in _open.Keys)
            connection.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        DisconnectAll();
        _thaw.TrySetResult();
        await _accepting;
    }

    /// <summary>Reads a frame with its size.</summary>
    internal static async Task<byte[]> ReadAsync(Stream stream)
    {
        var size = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(size);
        var frame = new byte[sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(size)];
        size.CopyTo(frame, 0);
        await stream.ReadExactlyAsync(frame.AsMemory(sizeof(int)));
        return frame;
    }

    private async Task AcceptAllAsync()
    {
        try
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // Closed.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var broker = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        _open[client] = true;
        try
        {
            await broker.ConnectAsync(Broker!); // set before any client knows the address
            var responses = Channel.CreateUnbounded<Planned>();
            var ends = new[]
            {
                ForwardRequestsAsync(client, broker, responses.Writer),
                ForwardAnswersAsync(broker, client, responses.Reader),
            };
            await await Task.WhenAny(ends);
        }
        catch (Exception e)
            when (e is IOException or SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The connection was closed by a fault, the client or the broker.
        }
        finally
        {
            _open.TryRemove(client, out _);
            client.Dispose();
        }
    }

    private async Task ForwardRequestsAsync(TcpClient client, TcpClient broker, ChannelWriter<Planned> responses)
    {
        while (true)
        {
            var frame = await ReadAsync(client.GetStream());
            var api = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame.AsSpan(sizeof(int)));
            Requests.AddOrUpdate(api, 1, static (_, count) => count + 1);
            OnRequest?.Invoke(api, frame);
            var (fault, release) =
                _faults.TryGetValue(api, out var planned) && planned.TryDequeue(out var next)
                    ? next
                    : (Fault.None, Task.CompletedTask);
            if (fault == Fault.CutBeforeRequest)
                throw new IOException("Cut, as planned.");
            var own = fault is Fault.RespondNotLeader or Fault.RespondUnknownTopic or Fault.RespondLoading
                ? Refusal(frame)
                : null;
            if (own is null)
                await broker.GetStream().WriteAsync(frame);
            await responses.WriteAsync(
                new Planned(
                    fault,
                    release,
                    own,
                    api,
                    BinaryPrimitives.ReadInt16BigEndian(frame.AsSpan(sizeof(int) + sizeof(short)))
                )
            );
        }
    }

    private async Task ForwardAnswersAsync(TcpClient broker, TcpClient client, ChannelReader<Planned> responses)
    {
        await foreach (var (fault, release, own, api, version) in responses.ReadAllAsync())
        {
            var frame = own ?? await ReadAsync(broker.GetStream());
            if (fault == Fault.HideLastLeader)
                frame = WithoutLastLeader(frame, api, version);
            if (fault == Fault.RespondTimedOut)
                frame = WithTimeOver(frame, api, version);
            if (fault == Fault.CutBeforeResponse)
                throw new IOException("Cut, as planned.");
            if (fault == Fault.HoldResponse)
                await release;
            if (IsFrozen)
                await _thaw.Task;
            await client.GetStream().WriteAsync(frame);
        }
    }

    private static byte[] Refusal(byte[] frame)
    {
        Assert.Equal(
            DecodeStatus.Done,
            RequestDecoder.TryDecode(frame.AsMemory(sizeof(int)), out var header, out var body)
        );
        IWireMessage response = body switch
        {
            ProduceRequest produce => new ProduceResponse
            {
                Responses =
                [
                    .. produce.TopicData.Select(static t => new ProduceResponse.TopicProduceResponse
                    {
                        Name = t.Name,
                        TopicId = t.TopicId,
                        PartitionResponses =
                        [
                            .. t.PartitionData.Select(static p => new ProduceResponse.PartitionProduceResponse
                            {
                                Index = p.Index,
                                ErrorCode = ErrorCode.NotLeaderOrFollower,
                                BaseOffset = -1,
                            }),
                        ],
                    }),
                ],
            },
            FetchRequest fetch => new FetchResponse
            {
                Responses =
                [
                    .. fetch.Topics.Select(static t => new FetchResponse.FetchableTopicResponse
                    {
                        Topic = t.Topic,
                        TopicId = t.TopicId,
                        Partitions =
                        [
                            .. t.Partitions.Select(static p => new FetchResponse.PartitionData
                            {
                                PartitionIndex = p.Partition,
                                ErrorCode = ErrorCode.NotLeaderOrFollower,
                                HighWatermark = -1,
                            }),
                        ],
                    }),
                ],
            },
            MetadataRequest metadata => new MetadataResponse
            {
                Topics =
                [
                    .. metadata.Topics!.Select(static t => new MetadataResponse.Topic
                    {
                        Name = t.Name,
                        ErrorCode = ErrorCode.UnknownTopicOrPartition,
                    }),
                ],
            },
            ConsumerGroupDescribeRequest => new ConsumerGroupDescribeResponse
            {
                Groups = [new() { ErrorCode = ErrorCode.CoordinatorLoadInProgress }],
            },
            _ => throw new InvalidOperationException($"No such answer to {header.RequestApiKey}."),
        };
        return Encode(header.RequestApiKey, header.RequestApiVersion, header.CorrelationId, response);
    }

    private static byte[] WithoutLastLeader(byte[] frame, ApiKey api, short version)
    {
        Assert.Equal(
            DecodeStatus.Done,
            ResponseDecoder.TryDecode(frame.AsMemory(sizeof(int)), api, version, out var header, out var body)
        );
        // The body was decoded, and every topic has partitions.
        foreach (var topic in ((MetadataResponse)body!).Topics)
            topic.Partitions.MaxBy(static p => p.PartitionIndex)!.LeaderId = -1;
        return Encode(api, version, header.CorrelationId, body);
    }

    private static byte[] WithTimeOver(byte[] frame, ApiKey api, short version)
    {
        Assert.Equal(
            DecodeStatus.Done,
            ResponseDecoder.TryDecode(frame.AsMemory(sizeof(int)), api, version, out var header, out var body)
        );
        // Not null after decoding.
        foreach (var partition in ((ProduceResponse)body!).Responses.SelectMany(static t => t.PartitionResponses))
            (partition.ErrorCode, partition.BaseOffset) = (ErrorCode.RequestTimedOut, -1);
        return Encode(api, version, header.CorrelationId, body);
    }

    private static byte[] Encode(ApiKey api, short version, int correlationId, IWireMessage response)
    {
        var output = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteResponse(output, api, version, correlationId, response);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>A pending response.</summary>
    /// <param name="Fault">The fault to inject.</param>
    /// <param name="Release">Completes when a held response is released.</param>
    /// <param name="Own">The proxy's own response; null to forward the broker's.</param>
    /// <param name="Api">The request's API.</param>
    /// <param name="Version">The request's version.</param>
    private sealed record Planned(Fault Fault, Task Release, byte[]? Own, ApiKey Api, short Version);
}
