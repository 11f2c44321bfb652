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
/// Stands before a broker, speaks TLS if it is told to, and lets nobody through who has not logged in. Answers one
/// request at a time.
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

    /// <summary>By name: clients are sent back to the same.</summary>
    internal string Address => $"localhost:{Port}";

    /// <summary>What it asks for; null for no login.</summary>
    internal string? Mechanism { get; init; }

    /// <summary>
    /// How long it says that a login is good for; zero for ever. Late ones are let through: only the client's haste is
    /// to be seen.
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
            // One of the ends is gone, or does not speak as it should.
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

    /// <summary>The broker's answer, as if it were this door's.</summary>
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
            var versions = (ApiVersionsResponse)body!; // decoded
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

        return body!; // decoded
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

        // A wrong token is told first in the mechanism's own words.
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
