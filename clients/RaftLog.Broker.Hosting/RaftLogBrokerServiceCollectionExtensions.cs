using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Broker.Hosting;
using RaftLog.Server.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Hosts a broker in an application.</summary>
public static class RaftLogBrokerServiceCollectionExtensions
{
    /// <summary>
    /// Hosts a broker for the lifetime of the application. The broker serves clients before any other service starts,
    /// and stops last. Registers <see cref="RaftLogBroker"/> for injection.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="section">
    /// A section with the keys of <c>broker.yaml</c> (case-insensitive). Startup fails if it is invalid.
    /// </param>
    /// <param name="configure">Changes options after the section has been read.</param>
    /// <exception cref="InvalidOperationException">The application already hosts a broker.</exception>
    public static RaftLogBrokerBuilder AddRaftLogBroker(
        this IServiceCollection services,
        IConfigurationSection section,
        Action<BrokerOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(section);
        return Add(services, () => BrokerSection.Read(section), configure);
    }

    /// <inheritdoc cref="AddRaftLogBroker(IServiceCollection, IConfigurationSection, Action{BrokerOptions})"/>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the defaults, which are those of an empty <c>broker.yaml</c>.</param>
    public static RaftLogBrokerBuilder AddRaftLogBroker(
        this IServiceCollection services,
        Action<BrokerOptions>? configure = null
    ) => Add(services, static () => new BrokerOptions(), configure);

    private static RaftLogBrokerBuilder Add(
        IServiceCollection services,
        Func<BrokerOptions> read,
        Action<BrokerOptions>? configure
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(static s => s.ServiceType == typeof(RaftLogBroker)))
            throw new InvalidOperationException(
                "AddRaftLogBroker was already called: an application can host only one broker."
            );
        services.AddSingleton(static _ => new RaftLogBroker());

        // Services start in order and stop in reverse. Insert first, because services that use the broker may already
        // be registered.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IHostedService>(provider => new BrokerService(
                () =>
                {
                    var options = read();
                    configure?.Invoke(options);
                    return options;
                },
                provider.GetRequiredService<RaftLogBroker>(),
                provider.GetRequiredService<ILoggerFactory>()
            ))
        );
        return new RaftLogBrokerBuilder(services);
    }
}
