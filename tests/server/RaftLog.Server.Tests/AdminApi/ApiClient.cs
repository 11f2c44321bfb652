using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Admin.Models;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>An HTTP client for one broker's admin API.</summary>
internal sealed class ApiClient(BrokerServer broker, HttpMessageHandler? handler = null) : IDisposable
{
    internal HttpClient Http { get; } =
        new(
            handler ?? new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = BrokerCluster.WaitTimeout }
        )
        {
            BaseAddress = new Uri(
                $"{(broker.IsAdminEncrypted ? "https" : "http")}://127.0.0.1:{broker.AdminEndpoint.Port}/api/v1/"
            ),
        };

    internal ApiClient As(string user, string password)
    {
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))
        );
        return this;
    }

    /// <summary>Sends a GET, or a POST if there is a body.</summary>
    internal async Task<Reply> SendAsync(string path, string? json = null, Action<HttpRequestMessage>? alter = null)
    {
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, path);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        alter?.Invoke(request);
        using var response = await Http.SendAsync(request, TestContext.Current.CancellationToken);
        var headers = response
            .Headers.Concat(response.Content.Headers)
            .ToDictionary(static h => h.Key, static h => string.Join(", ", h.Value), StringComparer.OrdinalIgnoreCase);
        return new Reply(
            response.StatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            headers
        );
    }

    /// <summary>Returns the first response that is not a retriable error.</summary>
    internal async Task<Reply> SettledAsync(string path, string? json = null, Action<HttpRequestMessage>? alter = null)
    {
        Reply? reply = null;
        await BrokerCluster.EventuallyAsync(
            async () => (reply = await SendAsync(path, json, alter)).Status != HttpStatusCode.ServiceUnavailable,
            $"an answer to {path}"
        );
        return reply!; // at least one request was sent
    }

    /// <summary>Returns the first complete response.</summary>
    internal Task<T> GetAsync<T>(string path) => UntilAsync<T>(path, static _ => true);

    /// <summary>
    /// Polls until a response satisfies the condition. Data gathered from several brokers is eventually consistent.
    /// </summary>
    internal async Task<T> UntilAsync<T>(string path, Func<T, bool> holds, bool isWhole = true)
    {
        Reply? reply = null;
        try
        {
            await BrokerCluster.EventuallyAsync(async () =>
            {
                reply = await SendAsync(path);
                return reply.Status == HttpStatusCode.OK
                    && (!isWhole || JsonNode.Parse(reply.Text)!["missing"] is not JsonArray { Count: > 0 })
                    && holds(reply.As<T>());
            });
        }
        catch (Xunit.Sdk.TrueException)
        {
            Assert.Fail($"The last answer to {path}: {reply?.Text}");
        }

        return reply!.As<T>(); // at least one request was sent
    }

    internal async Task<T> PostAsync<T>(string path, string json) => (await SettledAsync(path, json)).As<T>();

    internal Task<Reply> DeleteAsync(string path) =>
        SettledAsync(path, alter: static request => request.Method = HttpMethod.Delete);

    /// <summary>Creates a topic, and waits until each partition is available through this broker.</summary>
    internal async Task CreateAsync(string topic, int partitions = 1, int replicas = 1)
    {
        var creation = $$"""{"name":"{{topic}}","partitions":{{partitions}},"replicationFactor":{{replicas}}}""";
        await BrokerCluster.EventuallyAsync(
            async () =>
                (await SendAsync("topics", creation)).Status is HttpStatusCode.Created or HttpStatusCode.Conflict,
            creation
        );
        await GetAsync<RecordPage>($"topics/{topic}/records");
    }

    public void Dispose() => Http.Dispose();

    internal sealed record Reply(HttpStatusCode Status, string Text, Dictionary<string, string> Headers)
    {
        internal T As<T>()
        {
            Assert.True(Status is HttpStatusCode.OK or HttpStatusCode.Created, Text);
            return (T)JsonSerializer.Deserialize(Text, typeof(T), ApiJson.Default)!; // never JSON null
        }

        internal void AssertProblem(int status, string said)
        {
            Assert.True(status == (int)Status, $"{Status}: {Text}");
            Assert.Equal("application/problem+json", Headers["Content-Type"]);
            var problem = JsonSerializer.Deserialize(Text, ApiJson.Default.ProblemAnswer)!; // never JSON null
            Assert.Equal(status, problem.Status);
            Assert.Contains(said, problem.Detail, StringComparison.Ordinal);
        }
    }
}
