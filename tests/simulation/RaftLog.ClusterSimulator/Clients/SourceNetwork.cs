using System.Globalization;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Server.Mirroring;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// Connects a standby's broker to the primary, where all of the standby's brokers are one client host.
/// </summary>
internal sealed class SourceNetwork(SimulatedCluster source, SimulatedProcess process) : ISourceNetwork
{
    internal const int Host = 100;

    /// <summary>A broker's advertised host ends with its id.</summary>
    public Stream OpenStream(string host, int port) =>
        new ConnectionStream(source, Host, int.Parse(host.Split('-')[^1], CultureInfo.InvariantCulture), process);

    public HttpMessageHandler CreateHttpHandler() => new Handler(source, process);

    private sealed class Handler(SimulatedCluster source, SimulatedProcess process) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var call = new HttpCall(request.Method.Method, request.RequestUri?.PathAndQuery ?? "/");
            return await call.SendAsync(source, process).WaitAsync(cancellationToken) is var (status, body)
                ? new HttpResponseMessage(status) { Content = new StringContent(body) }
                : throw new HttpRequestException("Connection refused");
        }
    }
}
