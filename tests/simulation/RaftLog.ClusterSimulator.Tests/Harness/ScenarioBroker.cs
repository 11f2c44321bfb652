using System.Net;
using System.Text;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Observability;

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>A broker process that has become ready: its internals, its Kafka listener and its admin endpoint.</summary>
internal sealed class ScenarioBroker(SimulatedCluster cluster, Machine machine)
{
    private readonly BrokerServer _server = machine.Server;
    private readonly SimulatedEndpoints _endpoints = machine.Process!.Endpoints!; // the broker is ready

    internal ClusterMember Member => _server.Member;

    internal BrokerNode Node => _server.Node;

    internal IBrokerHealth Health => _server.Health;

    internal Task Completion => _server.Completion;

    internal RawClient Connect() =>
        new(new ConnectionStream(cluster, cluster.NewClientHost(), machine.Id, new(cluster.World)));

    internal async Task<(HttpStatusCode Status, string Text)> GetAsync(string path)
    {
        var (status, text, _) = await SendAsync(HttpMethod.Get, path);
        return (status, text);
    }

    internal async Task<string> GaugeAsync(string name)
    {
        var lines = (await GetAsync("/metrics")).Text.Split('\n');
        return Assert.Single(lines, line => line.StartsWith(name + " ", StringComparison.Ordinal))[(name.Length + 1)..];
    }

    /// <summary>Calls the admin endpoint as a client on the broker's machine.</summary>
    internal async Task<(HttpStatusCode Status, string Text, string? ContentType)> SendAsync(
        HttpMethod method,
        string path,
        string? json = null
    )
    {
        using var body = new MemoryStream();
        var context = new HttpCall(method.Method, path, json ?? "").NewContext(body);
        var response = context.Response;
        await _endpoints.ServeAsync(context);
        return ((HttpStatusCode)response.StatusCode, Encoding.UTF8.GetString(body.ToArray()), response.ContentType);
    }
}
