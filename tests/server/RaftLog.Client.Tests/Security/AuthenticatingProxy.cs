using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Network;

namespace RaftLog.Client.Tests.Security;

/// <summary>A broker proxy with optional TLS that forwards requests only after authentication.</summary>
internal sealed class AuthenticatingProxy : IAsyncDisposable
{
    internal const string Username = "alice";
    internal const string Password = "not for logs";
    internal const string Token = "header.payload.signature";

    private readonly TcpProxy _proxy;
    private readonly IPEndPoint _broker;
    private readonly SslServerAuthenticationOptions? _tls;
    private int _connections;
    private int _logins;
    private int _refusals;

    internal AuthenticatingProxy(IPEndPoint broker, SslServerAuthenticationOptions? tls = null)
    {
        (_broker, _tls) = (broker, tls);
        _proxy = new TcpProxy(ServeAsync);
    }

    internal int Port => _proxy.EndPoint.Port;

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

    public ValueTask DisposeAsync()
    {
        _proxy.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task ServeAsync(ProxyConnection connection)
    {
        Interlocked.Increment(ref _connections);
        await connection.ConnectAsync(_broker);
        await using Stream client = _tls is null ? connection.Client : new SslStream(connection.Client);
        try
        {
            if (client is SslStream secured)
                await secured.AuthenticateAsServerAsync(_tls!); // checked above
        }
        catch (AuthenticationException)
        {
            return;
        }

        var isAuthenticated = Mechanism is null;
        await KafkaRelay.RunAsync(connection, client, request => Handle(request, ref isAuthenticated));
    }

    private KafkaRelay.Handling Handle(byte[] request, ref bool isAuthenticated)
    {
        if (RequestDecoder.TryDecode(request, out var header, out var body) != DecodeStatus.Done)
            throw new IOException("The request is malformed.");
        var (api, version) = (header.RequestApiKey, header.RequestApiVersion);
        if (RespondToSasl(body) is { } own)
        {
            isAuthenticated |= own is SaslAuthenticateResponse { ErrorCode: ErrorCode.None, AuthBytes.IsEmpty: true };
            return new(KafkaRelay.Encode(api, version, header.CorrelationId, own));
        }

        if (!isAuthenticated && api != ApiKey.ApiVersions)
            throw new IOException($"The client has sent {api} before authenticating.");
        return api switch
        {
            ApiKey.Metadata => Rewriting<MetadataResponse>(AdvertiseProxy),
            ApiKey.ApiVersions when Mechanism is not null => Rewriting<ApiVersionsResponse>(AdvertiseSasl),
            _ => new(),
        };

        KafkaRelay.Handling Rewriting<TResponse>(Action<TResponse> change)
            where TResponse : class, IKafkaMessage<TResponse> =>
            new(OnResponse: response => Task.FromResult(KafkaRelay.Rewrite(response, version, change)));
    }

    private IWireMessage? RespondToSasl(IWireMessage? request) =>
        request switch
        {
            _ when Mechanism is null => null,
            SaslHandshakeRequest handshake => new SaslHandshakeResponse
            {
                ErrorCode = handshake.Mechanism == Mechanism ? ErrorCode.None : ErrorCode.UnsupportedSaslMechanism,
                Mechanisms = [Mechanism],
            },
            SaslAuthenticateRequest authenticate => Judge(authenticate.AuthBytes.ToArray()),
            _ => null,
        };

    private void AdvertiseProxy(MetadataResponse metadata)
    {
        foreach (var broker in metadata.Brokers)
            (broker.Host, broker.Port) = ("localhost", Port);
    }

    private static void AdvertiseSasl(ApiVersionsResponse versions)
    {
        versions.ApiKeys.RemoveAll(static a => (ApiKey)a.ApiKey is ApiKey.SaslHandshake or ApiKey.SaslAuthenticate);
        versions.ApiKeys.Add(new() { ApiKey = (short)ApiKey.SaslHandshake, MaxVersion = 1 });
        versions.ApiKeys.Add(new() { ApiKey = (short)ApiKey.SaslAuthenticate, MaxVersion = 2 });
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
