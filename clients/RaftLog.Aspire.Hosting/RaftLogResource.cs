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

    internal BootstrapServers Servers { get; } = new(name);

    /// <summary>The full path of the data folder, or null to keep all data in memory.</summary>
    internal string? DataFolder { get; set; }

    internal int Nodes { get; set; } = 1;

    /// <summary>Provides the bootstrap servers once the brokers are running.</summary>
    internal sealed class BootstrapServers(string resource) : IValueProvider, IManifestExpressionProvider
    {
        internal TaskCompletionSource<string> Known { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string ValueExpression => $"{{{resource}.connectionString}}";

        public async ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) =>
            await Known.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
