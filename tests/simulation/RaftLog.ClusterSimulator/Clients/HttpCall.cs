using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A request to the admin API or the schema registry, without HTTP's wire format in between.</summary>
internal sealed record HttpCall(string Method, string Target, string Json = "")
{
    /// <summary>Sends the request to any broker. Returns null if that broker is down, or dies meanwhile.</summary>
    internal async Task<(HttpStatusCode Status, string Body)?> SendAsync(
        SimulatedCluster cluster,
        SimulatedProcess caller
    )
    {
        if (
            cluster.World.Pick(cluster.Machines)
            is not { IsReady: true, Process: { Endpoints: { IsListening: true } endpoints } broker }
        )
            return null;
        using var body = new MemoryStream();
        var served = ServeAsync();
        while (!served.IsCompleted && !broker.Time.HasEnded)
            await Task.WhenAny(served, caller.DelayAsync(TimeSpan.FromSeconds(1)));
        await caller.DelayAsync(TimeSpan.Zero);
        return broker.Time.HasEnded ? null : (await served, Encoding.UTF8.GetString(body.ToArray()));

        async Task<HttpStatusCode> ServeAsync()
        {
            await broker.Time.DelayAsync(cluster.World.RandomTime(0.1, 1));
            var context = NewContext(body);
            await (
                endpoints.Registry is { } registry
                && !Target.StartsWith(AdminContract.ApiPrefix, StringComparison.Ordinal)
                    ? registry.Endpoint.ServeAsync(context)
                    : endpoints.ServeAsync(context)
            );
            return (HttpStatusCode)context.Response.StatusCode;
        }
    }

    /// <summary>Creates the request of a client on the broker's machine.</summary>
    internal DefaultHttpContext NewContext(Stream response)
    {
        var url = new Uri($"http://localhost{Target}");
        return new DefaultHttpContext
        {
            Connection = { RemoteIpAddress = IPAddress.Loopback, LocalIpAddress = IPAddress.Loopback },
            Request =
            {
                Method = Method,
                Host = new(url.Host),
                Path = url.AbsolutePath,
                QueryString = new(url.Query),
                ContentType = "application/json",
                Body = new MemoryStream(Encoding.UTF8.GetBytes(Json)),
            },
            Response = { Body = response },
        };
    }
}
