using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Network;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// A proxy in front of a broker, which advertises the proxy's address. Forwards requests and responses, and injects the
/// faults that a test has planned for the next requests of an API.
/// </summary>
internal sealed class FaultProxy : IAsyncDisposable
{
    private readonly TcpProxy _proxy;
    private readonly ConcurrentDictionary<ApiKey, ConcurrentQueue<(Fault Fault, Task Release)>> _faults = new();
    private readonly TaskCompletionSource _thaw = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _heldResponseGate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal FaultProxy() => _proxy = new TcpProxy(ServeAsync);

    internal string Address => _proxy.EndPoint.ToString();

    /// <summary>The upstream broker.</summary>
    internal IPEndPoint? Broker { get; set; }

    /// <summary>Simulates a frozen broker: connections and requests are accepted, but get no response.</summary>
    internal bool IsFrozen { get; set; }

    /// <summary>The number of requests received per API.</summary>
    internal ConcurrentDictionary<ApiKey, int> Requests { get; } = new();

    /// <summary>Called with each request's API and frame, without the size.</summary>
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
    internal void DisconnectAll() => _proxy.CloseConnections();

    public ValueTask DisposeAsync()
    {
        _proxy.Dispose();
        _thaw.TrySetResult();
        return ValueTask.CompletedTask;
    }

    private async Task ServeAsync(ProxyConnection connection)
    {
        await connection.ConnectAsync(Broker!); // set before any client knows the address
        await KafkaRelay.RunAsync(connection, connection.Client, Handle);
    }

    private KafkaRelay.Handling Handle(byte[] request)
    {
        var api = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(request);
        var version = BinaryPrimitives.ReadInt16BigEndian(request.AsSpan(sizeof(short)));
        Requests.AddOrUpdate(api, 1, static (_, count) => count + 1);
        OnRequest?.Invoke(api, request);
        var (fault, release) =
            _faults.TryGetValue(api, out var planned) && planned.TryDequeue(out var next)
                ? next
                : (Fault.None, Task.CompletedTask);
        if (fault == Fault.CutBeforeRequest)
            throw new IOException("Cut, as planned.");
        var isRefused = fault is Fault.RespondNotLeader or Fault.RespondUnknownTopic or Fault.RespondLoading;
        return new(isRefused ? Refusal(request) : null, OnResponseAsync);

        async Task<byte[]> OnResponseAsync(byte[] response)
        {
            if (fault == Fault.HideLastLeader)
                response = KafkaRelay.Rewrite<MetadataResponse>(response, version, HideLastLeader);
            if (fault == Fault.RespondTimedOut)
                response = KafkaRelay.Rewrite<ProduceResponse>(response, version, TimeOut);
            if (fault == Fault.CutBeforeResponse)
                throw new IOException("Cut, as planned.");
            if (fault == Fault.HoldResponse)
                await release;
            if (IsFrozen)
                await _thaw.Task;
            return response;
        }
    }

    private static byte[] Refusal(byte[] request)
    {
        Assert.Equal(DecodeStatus.Done, RequestDecoder.TryDecode(request, out var header, out var body));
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
        return KafkaRelay.Encode(header.RequestApiKey, header.RequestApiVersion, header.CorrelationId, response);
    }

    private static void HideLastLeader(MetadataResponse response)
    {
        foreach (var topic in response.Topics)
            topic.Partitions.MaxBy(static p => p.PartitionIndex)!.LeaderId = -1; // every topic has partitions
    }

    private static void TimeOut(ProduceResponse response)
    {
        foreach (var partition in response.Responses.SelectMany(static t => t.PartitionResponses))
            (partition.ErrorCode, partition.BaseOffset) = (ErrorCode.RequestTimedOut, -1);
    }
}
