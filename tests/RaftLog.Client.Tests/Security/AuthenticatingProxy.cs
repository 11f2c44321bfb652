using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Security;

/// <summary>
/// A broker proxy with optional TLS that forwards requests only after authentication. Handles one request at a time.
/// </summary>
internal sealed class AuthenticatingProxy : IAsyncDisposable
{
    internal const string Username = "alice";
    internal const string Password = "not for logs";
    internal const string Token = "header.payload.signature";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly EndPoint _broker;
    private readonly SslServerAuthenticationOptions? _tls;
    private readonly Task _accepting;
    private int _connections;
    private int _logins;
    private int _refusals;

    internal AuthenticatingProxy(EndPoint broker, SslServerAuthenticationOptions? tls = null)
    {
        (_broker, _tls) = (broker, tls);
        _listener.Start();
        _accepting = AcceptAllAsync();
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Uses the host name, which is also advertised to clients.</summary>
    internal string Address => $"localhost:{Port}";

    /// <summary>The required SASL mechanism; null for no authentication.</summary>
    internal string? Mechanism { get; init; }

    /// <summary>
    /// The advertised session lifetime; zero for unlimited. It is not enforced, because tests only check that the
    /// client reauthenticates.
    /// </summary>
    internal TimeSpan SessionLifetime { get; init; }

    internal int Connections => Volatile.Read(ref _connections);

    internal int Logins => Volatile.Read(ref _logins);

    internal int Refusals => Volatile.Read(ref _refusals);

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _accepting;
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
        using var socket = client;
        using var broker = new TcpClient { NoDelay = true };
        Interlocked.Increment(ref _connections);
        try
        {
            await broker.Client.ConnectAsync(_broker);
            Stream stream = client.GetStream();
            if (_tls is not null)
            {
                var secured = new SslStream(stream);
                await secured.AuthenticateAsServerAsync(_tls);
                stream = secured;
            }

            await ServeAsync(stream, broker.GetStream());
        }
        catch (Exception)
        {
            // The client or broker disconnected or violated the protocol.
        }
    }

    private async Task ServeAsync(Stream client, Stream broker)
    {
        var isLoggedIn = false;
        while (true)
        {
            var frame = await FaultProxy.ReadAsync(client);
            if (
                RequestDecoder.TryDecode(frame.AsMemory(sizeof(int)), out var header, out var body) != DecodeStatus.Done
            )
                return;
            IWireMessage? response = Mechanism is null
                ? null
                : body switch
                {
                    SaslHandshakeRequest handshake => new SaslHandshakeResponse
                    {
                        ErrorCode =
                            handshake.Mechanism == Mechanism ? ErrorCode.None : ErrorCode.UnsupportedSaslMechanism,
                        Mechanisms = [Mechanism],
                    },
                    SaslAuthenticateRequest authenticate => Judge(authenticate.AuthBytes.ToArray()),
                    _ => null,
                };
            if (response is SaslAuthenticateResponse { ErrorCode: ErrorCode.None, AuthBytes.IsEmpty: true })
                isLoggedIn = true;
            if (response is null)
            {
                if (Mechanism is not null && header.RequestApiKey != ApiKey.ApiVersions && !isLoggedIn)
                    return;
                await broker.WriteAsync(frame);
                frame = await FaultProxy.ReadAsync(broker);
                if (header.RequestApiKey is not (ApiKey.ApiVersions or ApiKey.Metadata))
                {
                    await client.WriteAsync(frame);
                    continue;
                }

                response = Alter(frame, header.RequestApiKey, header.RequestApiVersion);
            }

            var output = new ArrayBufferWriter<byte>();
            FrameEncoder.WriteResponse(
                output,
                header.RequestApiKey,
                header.RequestApiVersion,
                header.CorrelationId,
                response
            );
            await client.WriteAsync(output.WrittenMemory);
        }
    }

    /// <summary>Rewrites the broker's response so that it describes this proxy.</summary>
    private IWireMessage Alter(byte[] frame, ApiKey api, short version)
    {
        Assert.Equal(
            DecodeStatus.Done,
            ResponseDecoder.TryDecode(frame.AsMemory(sizeof(int)), api, version, out _, out var body)
        );
        if (body is MetadataResponse metadata)
        {
            foreach (var broker in metadata.Brokers)
                (broker.Host, broker.Port) = ("localhost", Port);
        }
        else if (Mechanism is not null)
        {
            var versions = (ApiVersionsResponse)body!; // not null after decoding
            versions.ApiKeys.RemoveAll(static a =>
                a.ApiKey is (short)ApiKey.SaslHandshake or (short)ApiKey.SaslAuthenticate
            );
            versions.ApiKeys.Add(
                new ApiVersionsResponse.ApiVersion { ApiKey = (short)ApiKey.SaslHandshake, MaxVersion = 1 }
            );
            versions.ApiKeys.Add(
                new ApiVersionsResponse.ApiVersion { ApiKey = (short)ApiKey.SaslAuthenticate, MaxVersion = 2 }
            );
        }

        return body!; // not null after decoding
    }

    private SaslAuthenticateResponse Judge(byte[] token)
    {
        var text = Encoding.UTF8.GetString(token);
        var isRight =
            text == $"\0{Username}\0{Password}" || text == $"n,,\u0001auth=Bearer {Token}\u0001tenant=7\u0001\u0001";
        if (isRight)
        {
            Interlocked.Increment(ref _logins);
            return new SaslAuthenticateResponse { SessionLifetimeMs = (long)SessionLifetime.TotalMilliseconds };
        }

        // OAUTHBEARER first reports an invalid token in an error challenge.
        if (text.StartsWith("n,,", StringComparison.Ordinal))
            return new SaslAuthenticateResponse { AuthBytes = "{\"status\":\"invalid_token\"}"u8.ToArray() };
        Interlocked.Increment(ref _refusals);
        return new SaslAuthenticateResponse
        {
            ErrorCode = ErrorCode.SaslAuthenticationFailed,
            ErrorMessage = "Authentication failed: invalid credentials.",
        };
    }
}
