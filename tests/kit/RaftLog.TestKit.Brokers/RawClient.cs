using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.TestKit.Brokers;

/// <summary>
/// A low-level Kafka client that sends any request, including pipelined and malformed ones, and reads responses one at
/// a time. Not shared between concurrent tests.
/// </summary>
internal sealed class RawClient : IDisposable
{
    private readonly Socket? _socket;
    private readonly Stream _stream;
    private readonly CancellationToken? _cancel;
    private int _correlationId;

    /// <summary>Uses a connection without a socket, and disposes it.</summary>
    public RawClient(Stream stream) => _stream = stream;

    private RawClient(Socket socket, Stream? stream = null, CancellationToken? cancel = null)
    {
        _socket = socket;
        _stream = stream ?? new NetworkStream(socket);
        _cancel = cancel;
    }

    /// <summary>The client id of its requests.</summary>
    public string ClientId { get; set; } = "raw";

    /// <summary>The TLS stream. Valid only for TLS connections.</summary>
    public SslStream Tls => (SslStream)_stream;

    /// <summary>In-flight requests, with the information needed to decode their responses.</summary>
    private Queue<(ApiKey Api, short Version, int CorrelationId)> Sent { get; } = new();

    private CancellationToken Cancellation => _cancel ?? TestContext.Current.CancellationToken;

    public static async Task<RawClient> ConnectAsync(IPEndPoint endPoint, int? receiveBufferBytes = null) =>
        new(await ConnectSocketAsync(endPoint, receiveBufferBytes, TestContext.Current.CancellationToken));

    /// <summary>Connects over TLS.</summary>
    public static async Task<RawClient> ConnectAsync(IPEndPoint endPoint, SslClientAuthenticationOptions tls)
    {
        var cancel = TestContext.Current.CancellationToken;
        var socket = await ConnectSocketAsync(endPoint, receiveBufferBytes: null, cancel);
        try
        {
            var stream = new SslStream(new NetworkStream(socket));
            await stream.AuthenticateAsClientAsync(tls, cancel);
            return new RawClient(socket, stream);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to a bootstrap address.</summary>
    /// <param name="address">The broker's <c>host:port</c>.</param>
    /// <param name="cancel">Cancels all of the client's operations, in place of the current test's token.</param>
    /// <exception cref="IOException">The broker is unreachable.</exception>
    public static async Task<RawClient> OpenAsync(string address, CancellationToken cancel)
    {
        var url = new Uri($"tcp://{address}");
        try
        {
            var socket = await ConnectSocketAsync(new DnsEndPoint(url.IdnHost, url.Port), null, cancel);
            return new RawClient(socket, cancel: cancel);
        }
        catch (SocketException e)
        {
            throw new IOException($"{address}: {e.Message}", e);
        }
    }

    /// <summary>Fails unless a connection to <paramref name="endPoint"/> is closed as soon as it is made.</summary>
    public static async Task AssertRefusedAsync(IPEndPoint endPoint)
    {
        try
        {
            using var client = await ConnectAsync(endPoint);
            await client.AssertClosedAsync();
        }
        catch (SocketException)
        {
            // The reset may arrive before the connect call returns.
        }
    }

    /// <summary>Sends a request and waits for its response. No other request may be in flight.</summary>
    public async Task<TResponse> RoundTripAsync<TRequest, TResponse>(TRequest request, short version)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        await SendAsync(request, version);
        return await ReadAsync<TResponse>();
    }

    /// <summary>Sends a request of any API, and returns the untyped response.</summary>
    public async Task<IWireMessage> RoundTripAsync(ApiKey api, IWireMessage request, short version)
    {
        await SendRawAsync(Encode(api, request, version));
        return await ReadAsync(api, version, _correlationId);
    }

    /// <summary>Authenticates with SASL/PLAIN.</summary>
    public async Task LogInAsync(string user, string password)
    {
        await RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new SaslHandshakeRequest { Mechanism = "PLAIN" },
            1
        );
        var token = Encoding.UTF8.GetBytes($"\0{user}\0{password}");
        var response = await RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new SaslAuthenticateRequest { AuthBytes = token },
            2
        );
        Assert.Equal(ErrorCode.None, response.ErrorCode);
    }

    /// <summary>Sends a request without waiting.</summary>
    public async Task SendAsync<TRequest>(TRequest request, short version, bool expectsAnswer = true)
        where TRequest : class, IKafkaMessage<TRequest> =>
        await _stream.WriteAsync(Encode(request, version, expectsAnswer), Cancellation);

    /// <summary>
    /// Encodes a request and records it as in flight. The caller sends the frame, batched or fragmented.
    /// </summary>
    public ReadOnlyMemory<byte> Encode<TRequest>(TRequest request, short version, bool expectsAnswer = true)
        where TRequest : class, IKafkaMessage<TRequest>
    {
        var frame = Encode(TRequest.Api, request, version);
        if (expectsAnswer)
            Sent.Enqueue((TRequest.Api, version, _correlationId));
        return frame;
    }

    /// <summary>Sends bytes as they are.</summary>
    public async Task SendRawAsync(ReadOnlyMemory<byte> bytes) => await _stream.WriteAsync(bytes, Cancellation);

    /// <summary>Sends a frame whose content is <paramref name="content"/>.</summary>
    public Task SendFrameAsync(byte[] content) => SendRawAsync(KafkaFrames.Framed(content));

    /// <summary>Reads the next response, which must match the oldest in-flight request.</summary>
    /// <exception cref="IOException">The connection has ended.</exception>
    /// <exception cref="InvalidDataException">The response is malformed, or belongs to another request.</exception>
    public async Task<TResponse> ReadAsync<TResponse>()
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var (api, version, correlationId) = Sent.Dequeue();
        Assert.Equal(TResponse.Api, api);
        return Assert.IsType<TResponse>(await ReadAsync(api, version, correlationId));
    }

    /// <summary>Reads the next frame's content; null when the connection has ended.</summary>
    public async Task<byte[]?> ReadFrameAsync()
    {
        try
        {
            return await KafkaFrames.ReadAsync(_stream, Cancellation);
        }
        catch (IOException e) when (e.InnerException is SocketException)
        {
            return null;
        }
    }

    /// <summary>Asserts that the broker closes the connection without another response.</summary>
    public async Task AssertClosedAsync() => Assert.Null(await ReadFrameAsync());

    /// <summary>
    /// Asserts that the broker closes the stream gracefully, which clients do not report as an error.
    /// </summary>
    public async Task AssertEndedAsync() => Assert.Equal(0, await _stream.ReadAsync(new byte[1], Cancellation));

    /// <summary>Asserts that the broker sends at most this many bytes and then closes the connection.</summary>
    public async Task AssertSaysNoMoreThanAsync(int bytesMax) =>
        Assert.InRange(
            await _stream.ReadAtLeastAsync(
                new byte[bytesMax + 1],
                bytesMax + 1,
                throwOnEndOfStream: false,
                Cancellation
            ),
            0,
            bytesMax
        );

    /// <summary>Half-closes the connection. Responses can still be read.</summary>
    public void FinishSending() =>
        (_socket ?? throw new NotSupportedException("Only a socket can be half-closed.")).Shutdown(SocketShutdown.Send);

    public void Dispose()
    {
        _stream.Dispose();
        _socket?.Dispose();
    }

    private static async Task<Socket> ConnectSocketAsync(
        EndPoint endPoint,
        int? receiveBufferBytes,
        CancellationToken cancel
    )
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (receiveBufferBytes is { } bytes)
                socket.ReceiveBufferSize = bytes;
            await socket.ConnectAsync(endPoint, cancel);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private ReadOnlyMemory<byte> Encode(ApiKey api, IWireMessage request, short version)
    {
        var output = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(output, api, version, ++_correlationId, ClientId, request);
        return output.WrittenMemory;
    }

    private async Task<IWireMessage> ReadAsync(ApiKey api, short version, int correlationId)
    {
        var frame = await ReadFrameAsync()
            ?? throw new IOException($"The connection ended before the response to {api}.");
        var status = ResponseDecoder.TryDecode(frame, api, version, out var header, out var response);
        if (status != DecodeStatus.Done)
            throw new InvalidDataException($"The response to {api} v{version} cannot be decoded: {status}.");
        if (header.CorrelationId != correlationId)
            throw new InvalidDataException($"Got correlation id {header.CorrelationId}; expected {correlationId}.");
        return response!; // decoded
    }
}
