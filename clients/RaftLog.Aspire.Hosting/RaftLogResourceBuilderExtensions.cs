using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds RaftLog to an app host.</summary>
public static class RaftLogResourceBuilderExtensions
{
    /// <summary>
    /// Adds a broker that runs inside the app host: no container, and no port to choose. Its connection string is the
    /// bootstrap servers for any Kafka client.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <remarks>
    /// Data is kept in memory unless <see cref="WithDataFolder"/> is called. The resource is excluded from the
    /// published manifest.
    /// </remarks>
    public static IResourceBuilder<RaftLogResource> AddRaftLog(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        var resource = new RaftLogResource(name);
        var brokers = new HostedBrokers(resource);

        // Services stop in reverse order. Insert the brokers first, so that they stop after the services that use them.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(brokers));
        var check = $"{name}_check";
        builder.Services.AddHealthChecks().AddAsyncCheck(check, brokers.CheckAsync);
        return builder
            .AddResource(resource)
            .WithInitialState(
                new CustomResourceSnapshot
                {
                    ResourceType = "RaftLog",
                    State = KnownResourceStates.NotStarted,
                    Properties = [],
                }
            )
            .OnInitializeResource((_, started, ct) => brokers.StartAsync(started, ct))
            .WithHealthCheck(check)
            .ExcludeFromManifest();
    }

    /// <summary>Stores the data in a folder, so that it survives restarts of the app host.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="folder">
    /// An absolute path, or a path relative to the app host's folder. Only one app host can use it at a time.
    /// </param>
    public static IResourceBuilder<RaftLogResource> WithDataFolder(
        this IResourceBuilder<RaftLogResource> builder,
        string folder
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(folder);
        builder.Resource.DataFolder = Path.GetFullPath(folder, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Runs a cluster instead of a single broker. New topics have up to three replicas.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="nodes">
    /// The number of brokers. A data folder works only with the number of brokers it was created for.
    /// </param>
    public static IResourceBuilder<RaftLogResource> WithNodes(this IResourceBuilder<RaftLogResource> builder, int nodes)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        builder.Resource.Nodes = nodes;
        return builder;
    }
}
