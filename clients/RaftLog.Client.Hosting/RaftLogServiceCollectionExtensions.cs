using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RaftLog.Client;
using RaftLog.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds clients of RaftLog and Apache Kafka to an application.</summary>
public static class RaftLogServiceCollectionExtensions
{
    private const string DefaultSection = "RaftLog";

    /// <summary>
    /// Registers a <see cref="RaftLogClient"/> with the options of the configuration section <c>RaftLog</c>. Without
    /// that section, the client has the default options and connects to <c>localhost:9092</c>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    public static RaftLogBuilder AddRaftLog(this IServiceCollection services) =>
        Add(
            services,
            Options.Options.DefaultName,
            static (options, provider) =>
            {
                var configuration = provider.GetService<IConfiguration>();
                if (configuration?.GetSection(DefaultSection) is { } section && section.Exists())
                    new OptionsReader(section, configuration).Read(options);
            },
            DefaultSection
        );

    /// <summary>
    /// Registers a <see cref="RaftLogClient"/> and its <see cref="IRaftLogAdminClient"/>. The client connects on first
    /// use and is disposed after the services that depend on it.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="section">
    /// A section whose keys are the properties of <see cref="RaftLogClientOptions"/>. A plain string value, such as a
    /// connection string, sets the bootstrap servers. Startup fails if the section is invalid.
    /// </param>
    public static RaftLogBuilder AddRaftLog(this IServiceCollection services, IConfigurationSection section) =>
        services.AddRaftLog(Options.Options.DefaultName, section);

    /// <inheritdoc cref="AddRaftLog(IServiceCollection, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">
    /// Configures the client. If it does not set the bootstrap servers and the section <c>RaftLog</c> does, that
    /// section is read, and the delegate runs again to override it. Startup fails if an option is invalid.
    /// </param>
    public static RaftLogBuilder AddRaftLog(this IServiceCollection services, Action<RaftLogClientOptions> configure) =>
        services.AddRaftLog(Options.Options.DefaultName, configure);

    /// <inheritdoc cref="AddRaftLog(IServiceCollection, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Configures the client with the help of other services.</param>
    public static RaftLogBuilder AddRaftLog(
        this IServiceCollection services,
        Action<IServiceProvider, RaftLogClientOptions> configure
    ) => services.AddRaftLog(Options.Options.DefaultName, configure);

    /// <summary>
    /// Registers a <see cref="RaftLogClient"/> for one of several clusters. The client and its producers are keyed
    /// services; inject them with <c>[FromKeyedServices("name")]</c>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The application's own name for the cluster.</param>
    /// <param name="section">The client's configuration section, in the same format as for a single cluster.</param>
    public static RaftLogBuilder AddRaftLog(
        this IServiceCollection services,
        string name,
        IConfigurationSection section
    )
    {
        ArgumentNullException.ThrowIfNull(section);
        return Add(
            services,
            name,
            (options, provider) => new OptionsReader(section, provider.GetService<IConfiguration>()).Read(options),
            section.Path
        );
    }

    /// <inheritdoc cref="AddRaftLog(IServiceCollection, string, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The application's own name for the cluster.</param>
    /// <param name="configure">Configures the client. Startup fails if an option is invalid.</param>
    public static RaftLogBuilder AddRaftLog(
        this IServiceCollection services,
        string name,
        Action<RaftLogClientOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(configure);
        return services.AddRaftLog(name, (_, options) => configure(options));
    }

    /// <inheritdoc cref="AddRaftLog(IServiceCollection, string, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The application's own name for the cluster.</param>
    /// <param name="configure">Configures the client with the help of other services.</param>
    public static RaftLogBuilder AddRaftLog(
        this IServiceCollection services,
        string name,
        Action<IServiceProvider, RaftLogClientOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(configure);
        return Add(
            services,
            name,
            (options, provider) =>
            {
                if (name.Length == 0)
                    ConfigureWithDefaultSection(options, provider, configure);
                else
                    configure(provider, options);
            },
            name.Length == 0 ? "AddRaftLog" : $"AddRaftLog(\"{name}\")"
        );
    }

    /// <summary>
    /// Reads the default section if only that section names the brokers. A delegate that names them has always been the
    /// only source of options, and the section may then serve another purpose.
    /// </summary>
    private static void ConfigureWithDefaultSection(
        RaftLogClientOptions options,
        IServiceProvider provider,
        Action<IServiceProvider, RaftLogClientOptions> configure
    )
    {
        // A copy of the text tells whether the delegate assigns the property, even if it assigns the default.
        var isDefault = options.BootstrapServers == new RaftLogClientOptions().BootstrapServers;
        var unassigned = options.BootstrapServers = new string(options.BootstrapServers);
        configure(provider, options);
        var configuration = provider.GetService<IConfiguration>();
        if (
            !isDefault
            || !ReferenceEquals(options.BootstrapServers, unassigned)
            || configuration?.GetSection(DefaultSection) is not { } section
        )
            return;
        if (section.Value is null && !section.GetSection(nameof(options.BootstrapServers)).Exists())
            return;
        new OptionsReader(section, configuration).Read(options);
        configure(provider, options); // the delegate overrides the section
    }

    private static RaftLogBuilder Add(
        IServiceCollection services,
        string name,
        Action<RaftLogClientOptions, IServiceProvider> configure,
        string place
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(name);
        services
            .AddOptions<RaftLogClientOptions>(name)
            .Configure<IServiceProvider>(
                static (options, provider) =>
                {
                    // Keep values that the application configured earlier.
                    var defaults = new RaftLogClientOptions();
                    if (options.LoggerFactory == defaults.LoggerFactory)
                        options.LoggerFactory = provider.GetService<ILoggerFactory>() ?? defaults.LoggerFactory;
                    if (options.ClientId == defaults.ClientId)
                        options.ClientId = provider.GetService<IHostEnvironment>()?.ApplicationName
                            ?? defaults.ClientId;
                }
            )
            .Configure<IServiceProvider>(configure)
            .ValidateOnStart();
        services.AddSingleton<IValidateOptions<RaftLogClientOptions>>(new ClientOptionsValidator(name, place));
        if (name.Length == 0)
        {
            services.TryAddSingleton(provider => CreateClient(provider, name));
            services.TryAddSingleton<IRaftLogAdminClient>(static provider =>
                provider.GetRequiredService<RaftLogClient>().Admin
            );
        }
        else
        {
            services.TryAddKeyedSingleton(name, (provider, _) => CreateClient(provider, name));
            services.TryAddKeyedSingleton<IRaftLogAdminClient>(name, static (provider, key) =>
                provider.GetRequiredKeyedService<RaftLogClient>(key).Admin
            );
        }

        return new RaftLogBuilder(services, name);
    }

    private static RaftLogClient CreateClient(IServiceProvider provider, string name) =>
        new(provider.GetRequiredService<IOptionsMonitor<RaftLogClientOptions>>().Get(name));
}
