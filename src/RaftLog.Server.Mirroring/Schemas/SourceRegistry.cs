using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using RaftLog.Admin.Registries;
using RaftLog.Client.Connections.Security;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.Mirroring.Schemas;

/// <summary>
/// The connections of one pass over the source's registry. Each pass reads the CA file and password anew.
/// </summary>
internal sealed class SourceRegistry : RemoteRegistry, IDisposable
{
    private const int ResponseBytesMax = 64 << 20;
    private const int QuoteLengthMax = 400;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    private readonly HttpClient _http;

    /// <exception cref="SourceRegistryException">The CA file is unusable.</exception>
    internal SourceRegistry(
        MirrorSourceRegistryOptions options,
        ReloadedSecret? password,
        MirrorServices services,
        CancellationToken token
    )
    {
        var url = new Uri($"{options.Url?.TrimEnd('/')}/");
        try
        {
            _http = new(
                services.Network?.CreateHttpHandler() ?? CredentialHandler.For(url, options.Ca, "schemaRegistry")
            );
        }
        catch (TlsFileException e)
        {
            throw new SourceRegistryException(default, e.Message.Replace(".CaFile", ".ca", StringComparison.Ordinal));
        }

        (_http.BaseAddress, _http.Timeout, Token) = (url, Timeout.InfiniteTimeSpan, token);
        Time = services.Time;
        _http.MaxResponseContentBufferSize = ResponseBytesMax;
        _http.DefaultRequestHeaders.Accept.Add(new("application/vnd.schemaregistry.v1+json"));

        // Without this header, Confluent Cloud omits the GUIDs.
        _http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        if (password is not null)
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{options.Username}:{password.Reload()}"))
            );
    }

    protected override CancellationToken Token { get; }

    protected override TimeProvider Time { get; }

    public void Dispose() => _http.Dispose();

    internal override RegistryFailure? FailureOf(Exception exception) =>
        (exception as SourceRegistryException)?.Failure;

    protected override async Task<T> GetOnceAsync<T>(string path, Func<JsonElement, T> read)
    {
        var (url, status) = (new Uri(path, UriKind.Relative), 0);
        using var timeout = new CancellationTokenSource(RequestTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, Token);
        try
        {
            using var response = await _http.GetAsync(url, either.Token);
            status = (int)response.StatusCode;
            var json = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(Token));
            if (response.IsSuccessStatusCode)
                return read(json);
            var (code, message) = (json.GetProperty("error_code").GetInt32(), json.GetProperty("message").ToString());
            throw Failed(new(code, IsForeign: false), $"error {code}: {Quote(message)}");
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException && !Token.IsCancellationRequested)
        {
            throw Failed(default, e is HttpRequestException ? Quote(e.GetBaseException().Message) : "no response");
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Failed(new(status, IsForeign: true), $"HTTP {status} without a schema registry's response");
        }

        SourceRegistryException Failed(RegistryFailure failure, string reason) =>
            new(failure, $"GET {_http.BaseAddress}{path} failed: {Phrases.WithPeriod(reason)}");
    }

    private static string Quote(string text) =>
        string.Concat(text.Take(QuoteLengthMax).Select(static c => char.IsControl(c) ? ' ' : c));
}

/// <summary>A request to the source's registry failed. Blast radius: the current pass.</summary>
internal sealed class SourceRegistryException(RegistryFailure failure, string message) : Exception(message)
{
    internal RegistryFailure Failure => failure;
}
