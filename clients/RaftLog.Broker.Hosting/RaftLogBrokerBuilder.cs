using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Broker.Hosting;

/// <summary>Adds features to an application's hosted broker. Returned by <c>AddRaftLogBroker</c>.</summary>
public sealed class RaftLogBrokerBuilder
{
    internal RaftLogBrokerBuilder(IServiceCollection services) => Services = services;

    /// <summary>The application's services.</summary>
    public IServiceCollection Services { get; }

    /// <summary>
    /// Adds the health check <c>raftlog-broker</c>, which reports whether the broker can serve clients and any problems
    /// that need attention.
    /// </summary>
    /// <param name="tags">Tags for filtering health checks.</param>
    public RaftLogBrokerBuilder AddHealthCheck(params string[] tags)
    {
        Services.AddHealthChecks().AddCheck<BrokerHealthCheck>("raftlog-broker", failureStatus: null, tags);
        return this;
    }
}
