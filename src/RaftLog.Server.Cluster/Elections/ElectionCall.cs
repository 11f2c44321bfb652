using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>The client and server of an inter-broker call that returns rows, as JSON. Thread-safe.</summary>
internal sealed class ElectionCall<TRequest, TRow>(
    PeerCallKind kind,
    NodeId self,
    IPeerCalls peers,
    TimeProvider time,
    Func<TRequest, Task<TRow[]>> serve
)
{
    /// <summary>Long enough to read a coordinator's log.</summary>
    private const int TimeoutSeconds = 20;

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(kind, async (_, request, _) => Encode(await serve(Decode<TRequest>(request))));

    /// <summary>Returns no rows if the broker does not respond.</summary>
    internal async Task<TRow[]> SendAsync(NodeId broker, TRequest request)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds), time);
        try
        {
            return broker == self
                ? await serve(request).WaitAsync(limit.Token)
                : Decode<TRow[]>(await peers.CallUntilAsync(broker, (byte)kind, Encode(request), limit.Token));
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException or JsonException)
        {
            return [];
        }
    }

    private static byte[] Encode<T>(T message) => JsonSerializer.SerializeToUtf8Bytes(message, InfoOf<T>());

    private static T Decode<T>(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, InfoOf<T>()) ?? throw new JsonException("The message is null.");

#pragma warning disable CA2263 // The generic overload needs .NET 11.
    private static JsonTypeInfo<T> InfoOf<T>() => (JsonTypeInfo<T>)ElectionJson.Default.Options.GetTypeInfo(typeof(T));
#pragma warning restore CA2263
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(PartitionId[]))]
[JsonSerializable(typeof(SurvivingLog[]))]
[JsonSerializable(typeof(ReconciliationRequest))]
[JsonSerializable(typeof(ReconciliationResponse[]))]
internal sealed partial class ElectionJson : JsonSerializerContext;
