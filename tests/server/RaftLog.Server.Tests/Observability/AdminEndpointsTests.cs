using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.Observability;

/// <summary>The health and metrics endpoints, over a real socket.</summary>
public sealed class AdminEndpointsTests : IAsyncLifetime
{
    private readonly Health _health = new();
    private readonly WebApplication _application;
    private readonly HttpClient _client = new();

    public AdminEndpointsTests()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _application = builder.Build();
        var metrics = new BrokerMetrics(
            new MetricsOptions(),
            new MetricNames(new Dictionary<short, string>(), _ => "")
        );
        _application.MapFallback(AdminEndpoints.CreateHandler(metrics, _health));
    }

    public async ValueTask InitializeAsync()
    {
        await _application.StartAsync(TestContext.Current.CancellationToken);
        var addresses = _application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!;
        _client.BaseAddress = new Uri(addresses.Addresses.First());
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _application.DisposeAsync();
    }

    [Theory]
    [InlineData(BrokerState.Starting, 200, 503, 503, "starting\n")]
    [InlineData(BrokerState.Ready, 200, 200, 200, "ok\n")]
    [InlineData(BrokerState.Draining, 200, 503, 200, "draining\n")]
    public async Task Probes_respond_for_each_state(
        BrokerState state,
        int alive,
        int ready,
        int started,
        string readyText
    )
    {
        _health.State = state;

        Assert.Equal(alive, (int)(await GetAsync("/healthz")).Status);
        Assert.Equal((HttpStatusCode)ready, (await GetAsync("/readyz")).Status);
        Assert.Equal(readyText, (await GetAsync("/readyz")).Text);
        Assert.Equal((HttpStatusCode)started, (await GetAsync("/startupz")).Status);
    }

    [Fact]
    public async Task One_failed_check_makes_the_broker_not_ready_and_verbose_tells_which()
    {
        _health.Rows = [new("storage", true, "recovered 3 logs"), new("metadata", false, "waiting for a leader")];

        var (status, text) = await GetAsync("/readyz?verbose");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Equal(
            "[+] state: ready\n[+] storage: recovered 3 logs\n[-] metadata: waiting for a leader\nnot ready\n",
            text
        );
        Assert.Equal("not ready\n", (await GetAsync("/readyz")).Text);
    }

    [Fact]
    public async Task A_problem_that_affects_no_client_is_shown_and_leaves_the_broker_ready()
    {
        _health.Rows = [new("metadata", true, "led"), new("storage", false, "1 replicas failed", IsRequired: false)];

        var (status, text) = await GetAsync("/readyz?verbose");

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal("[+] state: ready\n[+] metadata: led\n[!] storage: 1 replicas failed\nok\n", text);
    }

    [Fact]
    public async Task The_next_broker_may_be_restarted_when_no_check_blocks_it()
    {
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await GetAsync("/restartz"));

        _health.AgainstRestart = [.. Enumerable.Range(1, 22).Select(static i => $"reason {i}")];
        var (status, text) = await GetAsync("/restartz");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.StartsWith("not now\nreason 1\nreason 2\n", text, StringComparison.Ordinal);
        Assert.EndsWith("reason 20\nand 2 more\n", text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/readyz")).Status);
    }

    [Fact]
    public async Task Metrics_are_in_the_format_of_prometheus()
    {
        using var response = await _client.GetAsync("/metrics", TestContext.Current.CancellationToken);
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.StartsWith("text/plain", response.Content.Headers.ContentType!.ToString(), StringComparison.Ordinal);
        Assert.Contains("# TYPE raftlog_build_info gauge\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Index_names_the_paths_and_nothing_else_is_served()
    {
        var (status, text) = await GetAsync("/");

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.All(["/metrics", "/healthz", "/readyz", "/startupz", "/restartz"], path =>
            Assert.Contains(path, text, StringComparison.Ordinal)
        );
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("/console")).Status);
        using var post = await _client.PostAsync("/healthz", null, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, post.StatusCode);
    }

    [Theory]
    [InlineData("GET", "/", 200)]
    [InlineData("HEAD", "/healthz", 200)]
    [InlineData("GET", "/HealthZ/", 200)]
    [InlineData("GET", "/metrics/", 200)]
    [InlineData("GET", "/metrics/more", 404)]
    [InlineData("DELETE", "/readyz", 405)]
    public async Task Paths_and_methods_are_matched(string method, string path, int status)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var response = await _client.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal(status == 405 ? ["GET", "HEAD"] : [], response.Content.Headers.Allow);
    }

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(string path)
    {
        using var response = await _client.GetAsync(path, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    private sealed class Health : IBrokerHealth
    {
        public BrokerState State { get; set; } = BrokerState.Ready;

        public HealthCheck[] Rows { get; set; } = [new("storage", true, "fine")];

        public string[] AgainstRestart { get; set; } = [];

        public IReadOnlyList<HealthCheck> Checks() => Rows;

        public IReadOnlyList<string> ReasonsAgainstRestart() => AgainstRestart;
    }
}
