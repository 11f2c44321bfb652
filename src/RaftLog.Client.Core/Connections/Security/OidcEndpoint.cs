using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Requests tokens with the client credentials grant (RFC 6749, section 4.4). Tokens are treated as opaque.
/// </summary>
/// <param name="options">The validated options.</param>
/// <param name="client">The clock and the timeout.</param>
internal sealed class OidcEndpoint(OidcOptions options, RaftLogClientOptions client)
{
    private const int ResponseBytesMax = 256 << 10;
    private const int QuoteLengthMax = 400;
    private const string CheckEndpoint = "Check Sasl.Oidc.TokenEndpoint.";

    /// <summary>
    /// The token lifetime to assume if the response has no <c>expires_in</c>. It is short, because the token may expire
    /// soon.
    /// </summary>
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(1);

    /// <summary>The endpoint's description, used to begin error messages.</summary>
    internal string Name { get; } = $"The OIDC token endpoint {options.EndpointName}";

    /// <summary>
    /// The HTTP Basic credentials. The client id and the secret are form-encoded first (RFC 6749, section 2.3.1).
    /// </summary>
    private string BasicCredentials =>
        // ClientId and ClientSecret are not null: OidcOptions.Check has validated them.
        Convert.ToBase64String(
            Encoding.UTF8.GetBytes(
                $"{Uri.EscapeDataString(options.ClientId!)}:{Uri.EscapeDataString(options.ClientSecret!)}"
            )
        );

    /// <summary>
    /// Sends one request, limited by <see cref="RaftLogClientOptions.ConnectTimeout"/>. Never throws.
    /// </summary>
    internal async Task<OidcResult> RequestAsync()
    {
        var start = client.TimeProvider.GetTimestamp();
        using var limit = new CancellationTokenSource(client.ConnectTimeout, client.TimeProvider);
        try
        {
            // Requests are rare, so each has its own connection, and nothing is left to dispose.
            // TokenEndpoint is not null: OidcOptions.Check has validated it.
            using var http = new HttpClient(CredentialHandler.For(options.TokenEndpoint!, options.CaFile, "Sasl.Oidc"))
            {
                MaxResponseContentBufferSize = ResponseBytesMax,
                Timeout = Timeout.InfiniteTimeSpan,
            };
            using var request = NewRequest();
            using var response = await http.SendAsync(request, limit.Token).ConfigureAwait(false);
            using var json = Parse(await response.Content.ReadAsStreamAsync(limit.Token).ConfigureAwait(false));
            return response.IsSuccessStatusCode ? ReadToken(json, start) : ReadError((int)response.StatusCode, json);
        }
        catch (Exception e)
        {
            // The exception is not passed on: its message may quote a malformed response.
            return e switch
            {
                TlsFileException => Permanent(e.Message, "The file is read again for each token request."),
                _ when limit.IsCancellationRequested => Transient(
                    $"{Name} did not respond within {client.ConnectTimeout.TotalSeconds} s."
                ),
                HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } => Permanent(
                    $"{Name} sent a response above the limit of {ResponseBytesMax} bytes.",
                    CheckEndpoint
                ),
                HttpRequestException
                {
                    HttpRequestError: HttpRequestError.SecureConnectionError,
                    InnerException: AuthenticationException tls
                } => Permanent(
                    $"{Name} failed the TLS handshake: {Quote(tls.Message)}.",
                    "Check the URL, and set Sasl.Oidc.CaFile if the issuer has a private CA."
                ),
                _ => Transient($"{Name} is unreachable: {Quote(e.GetBaseException().Message)}."),
            };
        }
    }

    private HttpRequestMessage NewRequest()
    {
        var form = new Dictionary<string, string>(options.Parameters) { ["grant_type"] = "client_credentials" };
        if (options.Scope is { } scope)
            form["scope"] = scope;
        if (options.Audience is { } audience)
            form["audience"] = audience;
        var request = new HttpRequestMessage(HttpMethod.Post, options.TokenEndpoint);
        // ClientId and ClientSecret are not null: OidcOptions.Check has validated them.
        if (options.SendCredentialsInBody)
            (form["client_id"], form["client_secret"]) = (options.ClientId!, options.ClientSecret!);
        else
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", BasicCredentials);
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        request.Content = new FormUrlEncodedContent(form);
        return request;
    }

    private OidcResult ReadToken(JsonDocument? json, long start)
    {
        if (Field(json, "access_token") is not { } token || !BearerConversation.IsToken(token))
            return Permanent($"{Name} returned no valid access_token{ErrorOf(json)}.", CheckEndpoint);

        // Some issuers send the number as a string.
        var lifetime =
            double.TryParse(
                Field(json, "expires_in"),
                NumberStyles.Float,
                CultureInfo.InvariantCulture,
                out var seconds
            )
            && seconds > 0
                ? TimeSpan.FromSeconds(Math.Min(seconds, LifetimeMax.TotalSeconds))
                : DefaultLifetime;
        return new OidcResult
        {
            Token = token,
            Lifetime = lifetime,
            RequestedAt = start,
        };
    }

    private OidcResult ReadError(int status, JsonDocument? json)
    {
        var detail = $"{Name} returned HTTP {status}{ErrorOf(json)}.";
        return status switch
        {
            >= 500 or 408 or 429 => Transient(detail),
            < 400 => Permanent(detail, "Redirects are not followed: set Sasl.Oidc.TokenEndpoint to the final URL."),
            404 or 405 => Permanent(detail, CheckEndpoint),
            _ => Permanent(detail, "Check ClientId, ClientSecret, Scope and Audience in Sasl.Oidc."),
        };
    }

    /// <summary>
    /// Returns a colon followed by the issuer's error (RFC 6749, section 5.2), or an empty string if none was sent.
    /// </summary>
    private string ErrorOf(JsonDocument? json)
    {
        if (Field(json, "error") is not { } error)
            return "";
        return $": {Quote(Field(json, "error_description") is { } description ? $"{error}: {description}" : error)}";
    }

    /// <summary>
    /// Sanitizes untrusted text for logging. An issuer may echo the request, so every encoding of the secret is
    /// redacted.
    /// </summary>
    private string Quote(string text)
    {
        var secret = options.ClientSecret!; // ClientSecret is not null: OidcOptions.Check has validated it.
        var escaped = Uri.EscapeDataString(secret);
        string[] forms = [BasicCredentials, escaped, escaped.Replace("%20", "+", StringComparison.Ordinal), secret];
        foreach (var form in forms)
            text = text.Replace(form, "***", StringComparison.OrdinalIgnoreCase);
        return string.Concat(text.Take(QuoteLengthMax).Select(static c => char.IsControl(c) ? ' ' : c)).TrimEnd('.');
    }

    private static JsonDocument? Parse(Stream body)
    {
        try
        {
            return JsonDocument.Parse(body);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string? Field(JsonDocument? json, string name) =>
        json?.RootElement is { ValueKind: JsonValueKind.Object } root
        && root.TryGetProperty(name, out var value)
        && value.ValueKind is JsonValueKind.String or JsonValueKind.Number
            ? value.ToString()
            : null;

    private static OidcResult Transient(string detail) =>
        new() { Problem = new Problem(ErrorCode.NetworkException, Detail: detail) };

    private static OidcResult Permanent(string detail, string remedy) =>
        new() { Problem = new Problem(ErrorCode.SaslAuthenticationFailed, Detail: detail, Remedy: remedy) };
}
