using System.Text;
using System.Text.Json;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>A plain HTTP client for one broker's registry.</summary>
internal sealed class Rest(string url, string? credentials = null)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    internal bool AcceptsUnknownProperties { get; init; } = true;

    internal Dictionary<string, string> Headers { get; } =
        credentials is null
            ? []
            : new() { ["Authorization"] = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)) };

    /// <summary>
    /// Sends a request such as <c>GET /subjects</c>, and checks that an error code matches the status.
    /// </summary>
    internal async Task<JsonElement> SendAsync(string line, object? body = null)
    {
        using var request = new HttpRequestMessage(new(line.Split(' ')[0]), url + line.Split(' ')[1])
        {
            Content = body is null ? null : JsonContent.Create(body),
        };
        if (AcceptsUnknownProperties)
            request.Headers.Add("Confluent-Accept-Unknown-Properties", "true");
        foreach (var (name, value) in Headers)
            request.Headers.Add(name, value);
        using var response = await Http.SendAsync(request, Cancel);
        var json = await response.Content.ReadFromJsonAsync<JsonElement>(Cancel);
        if (!response.IsSuccessStatusCode)
            Assert.StartsWith(
                $"{(int)response.StatusCode}",
                json.GetProperty("error_code").ToString(),
                StringComparison.Ordinal
            );
        return json;
    }

    /// <summary>Asserts the response's error code, or else its id and version, or else the whole response.</summary>
    internal async Task ExpectAsync(string line, string expected, object? body = null)
    {
        var json = await SendAsync(line, body);
        Assert.True(Quoted(expected) == Summarize(json), $"{line} returned {json}, not {expected}");
    }

    internal Task RegisterAsync(string subject, string schema, string expected) =>
        ExpectAsync($"POST /subjects/{subject}/versions", expected, new { schema });

    internal static string Summarize(JsonElement json) =>
        json.ValueKind != JsonValueKind.Object ? json.GetRawText()
        : json.TryGetProperty("error_code", out var code) ? $"error {code}"
        : json.TryGetProperty("id", out var id) ? $"id {id} v{json.GetProperty("version")}"
        : json.GetRawText();
}
