using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Hosting;

/// <summary>A broker's listeners before they are bound. Disposing does nothing after a successful bind.</summary>
internal interface IUnboundEndpoints : IAsyncDisposable
{
    /// <summary>Returns the listeners that offer OAUTHBEARER, but have no signing keys.</summary>
    List<string> ListenersWithoutKeys();

    /// <summary>Returns the reasons why a listener's Kerberos authentication fails. Does not block.</summary>
    List<string> KerberosProblems();

    /// <summary>Binds every address and transfers ownership of the server to the result.</summary>
    /// <param name="network">The peer network; null for a standalone broker.</param>
    /// <exception cref="BrokerStartException">An address cannot be bound.</exception>
    Task<Endpoints> BindAsync(IPeerNetwork? network, CancellationToken cancellationToken);
}
