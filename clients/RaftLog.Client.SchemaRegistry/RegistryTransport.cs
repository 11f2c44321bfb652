using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Primitives;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Sends authenticated requests, and retries them on the registry's other URLs. Thread-safe.</summary>
internal sealed class RegistryTransport : IDisposable
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private const int ResponseBytesMax = 64 << 20;

    private readonly SchemaRegistryClientOptions _options;
    private readonly Uri[] _urls;
    private readonly HttpClient _http;
    private volatile int _current;

    internal RegistryTransport(SchemaRegistryClientOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.CallTimeout, TimeSpan.Zero);
        _options = options;

        // The error does not quote the URL, which may contain a password.
        _urls = Array.ConvertAll((options.Url ?? "").Split(',', StringSplitOptions.TrimEntries), text =>
            ParseUrl(text)
            ?? throw new ArgumentException(
                "Url must look like http://localhost:8081. Put credentials in Username and Password.",
                nameof(options)
            )
        );
        if (
            (options.Username is not null || options.TokenProvider is not null)
            && !options.AllowUnencryptedSecrets
            && !Array.TrueForAll(_urls, IsConfidential)
        )
            throw new ArgumentException(
                "Plain HTTP sends the password or token in clear text. Use https, or set AllowUnencryptedSecrets.",
                nameof(options)
            );
        var handler = options.HttpHandler
            ?? new SocketsHttpHandler
            {
                PooledConnectionLifetime = TimeSpan.FromMinutes(5),
                UseProxy = !_urls[0].IsLoopback,
                ConnectCallback = HostConnector.ConnectAsync,
            };
        _http = new(handler, disposeHandler: options.HttpHandler is null)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
    }

    /// <summary>False to fail at the first error, as an interactive tool should.</summary>
    internal bool Retries { get; set; } = true;

    internal Uri Url => _urls[_current];

    public void Dispose() => _http.Dispose();

    internal static Uri? ParseUrl(string text) =>
        Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : null;

    internal static bool IsConfidential(Uri url) => url.IsLoopback || url.Scheme == Uri.UriSchemeHttps;

    internal async Task<T> SendAsync<T>(
        HttpMethod method,
        string path,
        JsonNode? body,
        Func<JsonElement, T> read,
        CancellationToken ct
    )
    {
        var started = Stopwatch.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            var (index, delay) = (
                _current,
                TimeSpan.FromMilliseconds(Random.Shared.Next(25, 50) << Math.Min(attempt, 5))
            );
            try
            {
                using var request = new HttpRequestMessage(method, new Uri(_urls[index], path));
                request.Headers.Accept.Add(new(MediaType));

                // Without this header, Confluent Cloud omits the GUIDs that an import must keep.
                request.Headers.Add("Confluent-Accept-Unknown-Properties", "true");
                request.Headers.Authorization = await CredentialsAsync(Remaining(), ct).ConfigureAwait(false);
                request.Content = body is null
                    ? null
                    : new StringContent(body.ToJsonString(), new MediaTypeHeaderValue(MediaType));
                return await AttemptAsync(request, read, AttemptTimeout(Remaining()), ct).ConfigureAwait(false);
            }
            catch (SchemaRegistryException e)
                when (Retries && e is { IsRetriable: true, IsAccessDenied: false } && Remaining() > 2 * delay)
            {
                _current = (index + 1) % _urls.Length;
                await Task.Delay(delay, ct).ConfigureAwait(false);
            }
        }

        TimeSpan Remaining() =>
            TimeSpan.FromTicks(Math.Max(0, (_options.CallTimeout - Stopwatch.GetElapsedTime(started)).Ticks));
    }

    /// <summary>
    /// Starts short, so that a lost request leaves time for another attempt and for every URL. Grows with the time
    /// spent, so that a slow registry can still respond: 5, 10 and 15 of 30 seconds with one URL.
    /// </summary>
    private TimeSpan AttemptTimeout(TimeSpan remaining)
    {
        var call = _options.CallTimeout;
        var share = (call / Math.Max(6, 2 * _urls.Length)) + ((call - remaining) / _urls.Length);
        return Retries && share < remaining ? share : remaining;
    }

    private static T Read<T>(HttpResponseMessage response, byte[] body, Func<JsonElement, T> read, Uri? url)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var json = document.RootElement;
            return response.IsSuccessStatusCode
                ? read(json)
                : throw new SchemaRegistryException(
                    json.GetProperty("error_code").GetInt32(),
                    $"{json.GetProperty("message")} (error {json.GetProperty("error_code")})"
                );
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or FormatException
                        or ArgumentException
            )
        {
            throw new SchemaRegistryException(
                (int)response.StatusCode,
                $"{url} returned HTTP {(int)response.StatusCode} without a schema registry's response. Check the URL.",
                e
            )
            {
                IsForeignResponse = true,
            };
        }
    }

    private async Task<T> AttemptAsync<T>(
        HttpRequestMessage request,
        Func<JsonElement, T> read,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(timeout);
        try
        {
            using var response = await _http.SendAsync(request, deadline.Token).ConfigureAwait(false);
            return Read(
                response,
                await response.Content.ReadAsByteArrayAsync(deadline.Token).ConfigureAwait(false),
                read,
                request.RequestUri
            );
        }
        catch (Exception e)
            when (e is not (SchemaRegistryException or ObjectDisposedException) && !ct.IsCancellationRequested)
        {
            throw new SchemaRegistryException(
                0,
                $"The schema registry at {request.RequestUri?.Authority} is unreachable: {ReasonOf(e)}",
                e
            );
        }
    }

    private async ValueTask<AuthenticationHeaderValue?> CredentialsAsync(TimeSpan timeout, CancellationToken ct)
    {
        if (_options.TokenProvider is not { } provider)
            return _options.Username is { } user
                ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{_options.Password}")))
                : null;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(timeout);
        try
        {
            var token = provider(deadline.Token).AsTask();
            return new("Bearer", await token.WaitAsync(deadline.Token).ConfigureAwait(false));
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            throw new SchemaRegistryException(0, $"The schema registry's TokenProvider failed: {ReasonOf(e)}", e);
        }
    }

    private static string ReasonOf(Exception failure) =>
        failure is OperationCanceledException ? "the request timed out" : failure.GetBaseException().Message;
}
