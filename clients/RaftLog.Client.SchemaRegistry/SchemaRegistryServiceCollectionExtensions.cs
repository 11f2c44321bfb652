using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RaftLog.Client.SchemaRegistry;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds schema registry clients to an application.</summary>
public static class SchemaRegistryServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="SchemaRegistryClient"/> as a singleton. Startup fails if an option is invalid.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="section">
    /// A section whose keys are the properties of <see cref="SchemaRegistryOptions"/>. A plain string value, such
    /// as a connection string, sets the URL.
    /// </param>
    public static IServiceCollection AddSchemaRegistry(
        this IServiceCollection services,
        IConfigurationSection section
    ) => services.AddSchemaRegistry(Options.Options.DefaultName, section);

    /// <inheritdoc cref="AddSchemaRegistry(IServiceCollection, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets at least the URL.</param>
    public static IServiceCollection AddSchemaRegistry(
        this IServiceCollection services,
        Action<SchemaRegistryOptions> configure
    ) => services.AddSchemaRegistry(Options.Options.DefaultName, configure);

    /// <summary>Registers the client of one of several registries, as a keyed singleton.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The service key, which is also the name of the options.</param>
    /// <param name="section">The client's configuration section, in the same format as for a single registry.</param>
    public static IServiceCollection AddSchemaRegistry(
        this IServiceCollection services,
        string name,
        IConfigurationSection section
    )
    {
        ArgumentNullException.ThrowIfNull(section);
        return Add(services, name, options => RegistrySection.Read(section, options), section.Path);
    }

    /// <inheritdoc cref="AddSchemaRegistry(IServiceCollection, string, IConfigurationSection)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The service key, which is also the name of the options.</param>
    /// <param name="configure">Sets at least the URL.</param>
    public static IServiceCollection AddSchemaRegistry(
        this IServiceCollection services,
        string name,
        Action<SchemaRegistryOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(configure);
        return Add(services, name, configure, nameof(AddSchemaRegistry));
    }

    private static IServiceCollection Add(
        IServiceCollection services,
        string name,
        Action<SchemaRegistryOptions> configure,
        string place
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(name);
        services.AddOptions<SchemaRegistryOptions>(name).Configure(configure).ValidateOnStart();
        services.AddSingleton<IValidateOptions<SchemaRegistryOptions>>(new Validator(name, place));
        if (name.Length == 0)
            services.TryAddSingleton(Create);
        else
            services.TryAddKeyedSingleton(name, (provider, _) => Create(provider));
        return services;

        SchemaRegistryClient Create(IServiceProvider provider) =>
            new(provider.GetRequiredService<IOptionsMonitor<SchemaRegistryOptions>>().Get(name).ToClientOptions());
    }

    private sealed class Validator(string registry, string place) : IValidateOptions<SchemaRegistryOptions>
    {
        public ValidateOptionsResult Validate(string? name, SchemaRegistryOptions options)
        {
            if (name != registry)
                return ValidateOptionsResult.Skip;
            try
            {
                new SchemaRegistryClient(options.ToClientOptions()).Dispose();
                return ValidateOptionsResult.Success;
            }
            catch (ArgumentException e)
            {
                return ValidateOptionsResult.Fail($"{place}: {e.Message}");
            }
        }
    }
}
