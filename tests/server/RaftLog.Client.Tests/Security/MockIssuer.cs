using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RaftLog.Client.Tests.Security;

/// <summary>
/// An OIDC token endpoint on loopback. Records the requests, and sends the response that the test has set.
/// </summary>
internal sealed class MockIssuer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2? _certificate;
    private readonly Task _accepting;

    internal MockIssuer(X509Certificate2? certificate = null)
    {
        _certificate = certificate;
        _listener.Start();
        Url = new Uri($"{(certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}/token");
        _accepting = AcceptAllAsync();
    }

    internal Uri Url { get; }

    internal int Status { get; set; } = 200;

    internal string Body { get; set; } = Granting(AuthenticatingProxy.Token);

    /// <summary>Responses wait for this task.</summary>
    internal Task Delay { get; set; } = Task.CompletedTask;

    internal ConcurrentQueue<(string? Authorization, string Form)> Requests { get; } = new();

    /// <summary>A response with a token that is valid for 1,000 seconds.</summary>
    internal static string Granting(string token) =>
        $$"""{"access_token":"{{token}}","token_type":"Bearer","expires_in":1000}""";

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
        try
        {
            await using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
            if (stream is SslStream secured)
                await secured.AuthenticateAsServerAsync(_certificate!);
            using var reader = new StreamReader(stream, Encoding.ASCII);
            var headers = new Dictionary<string, string>();
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                if (line.Split(": ", 2) is [var name, var value])
                    headers[name] = value;
            }

            var form = new char[
                int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture)
            ];
            if (form.Length == 0)
                return;
            await reader.ReadBlockAsync(form);
            Requests.Enqueue((headers.GetValueOrDefault("Authorization"), new string(form)));
            await Delay;
            await stream.WriteAsync(
                Encoding.UTF8.GetBytes(
                    $"HTTP/1.1 {Status} X\r\nLocation: /elsewhere\r\nConnection: close\r\n\r\n{Body}"
                )
            );
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // The client has given up.
        }
    }
}
