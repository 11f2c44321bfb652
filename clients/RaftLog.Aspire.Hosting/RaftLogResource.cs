namespace Aspire.Hosting.ApplicationModel;

/// <summary>A RaftLog broker or cluster that runs inside the app host. Created by <c>AddRaftLog</c>.</summary>
/// <param name="name">The name of the resource and of its connection string.</param>
public sealed class RaftLogResource([ResourceName] string name)
    : Resource(name),
        IResourceWithConnectionString,
        IResourceWithWaitSupport
{
    /// <summary>The bootstrap servers. Resolving the value waits until the brokers have started.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{Servers}");

    /// <summary>The schema registry's URL. Resolving the value waits until the brokers have started.</summary>
    public ReferenceExpression SchemaRegistryUrl => ReferenceExpression.Create($"{Registry}");

    internal Address Servers { get; } = new($"{name}.connectionString");

    internal Address Registry { get; } = new($"{name}.schemaRegistryUrl");

    /// <summary>The full path of the data folder, or null to keep all data in memory.</summary>
    internal string? DataFolder { get; set; }

    internal int Nodes { get; set; } = 1;

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [new(nameof(SchemaRegistryUrl), SchemaRegistryUrl)];

    /// <summary>Provides an address once the brokers are running.</summary>
    internal sealed class Address(string path) : IValueProvider, IManifestExpressionProvider
    {
        internal TaskCompletionSource<string> Known { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string ValueExpression => $"{{{path}}}";

        public async ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) =>
            await Known.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
