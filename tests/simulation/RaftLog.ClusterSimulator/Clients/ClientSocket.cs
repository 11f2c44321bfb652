using System.Diagnostics.CodeAnalysis;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>The client's end of a connection to a broker's Kafka listener.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The broker disposes its end of the connection.")]
internal sealed class ClientSocket
{
    private readonly Network.Link _toBroker;
    private readonly ServerConnection _server;

    internal ClientSocket(SimulatedCluster cluster, int host, int broker, Action<byte[]> received, Action closed)
    {
        var toClient = cluster.Network.NewLink(broker, host);
        BrokerProcess? process = null;
        _server = new ServerConnection(host, Respond, () => toClient.Send(closed));
        _toBroker = cluster.Network.NewLink(host, broker);
        _toBroker.Send(() =>
        {
            if ((process = cluster[broker].Process) is { Endpoints: { IsListening: true } endpoints })
                cluster.World.Start(() => endpoints.ServeAsync(_server));
            else
                _server.Close();
        });

        void Respond(byte[] bytes)
        {
            if (process is { Time.HasEnded: false })
                toClient.Send(() => received(bytes));
        }
    }

    internal void Send(byte[] bytes) => _toBroker.Send(() => _server.Receive(bytes));

    internal void Close() => _toBroker.Send(() => _server.Close());
}
