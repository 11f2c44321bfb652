using RaftLog.Server.SchemaRegistry.Resources;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>
/// A registry without a cluster, ACLs or a size limit. <c>raftlog schema import</c> runs an import here first, so that
/// the checks are the broker's own. Not thread-safe.
/// </summary>
internal sealed class InMemoryRegistry : ISchemaStore
{
    private readonly SchemaWorkers _workers = new();
    private SchemaImage _image = SchemaImage.Empty;

    public Task<SchemaImage> ReadAsync() => Task.FromResult(_image);

    public Task<T> DecideAsync<T>(Func<SchemaImage, SchemaDecision<T>> decide)
    {
        var decision = decide(_image);
        _image = decision.Records.Aggregate(_image, static (image, record) => image.Replay(record));
        return Task.FromResult(decision.Result);
    }

    /// <exception cref="RegistryException">The request is rejected.</exception>
    internal Task<RegistryResponse> SendAsync(RegistryRequest request, CancellationToken token)
    {
        var (route, values) = RegistryRoutes.Match(request);
        return route.RunAsync(
            new RegistryCall(request, values, _image)
            {
                Access = SubjectAccess.Unrestricted,
                Store = this,
                Workers = _workers,
                ClusterId = "",
                Token = token,
            }
        );
    }
}
