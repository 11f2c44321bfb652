using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.Handlers;

/// <summary>Base class for handlers that change or describe the cluster.</summary>
internal abstract class AdminHandler<TRequest, TResponse>(HandlerServices services) : AsyncRequestHandler<TRequest, TResponse>(services.Logger)
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    /// <summary>The shared handler dependencies.</summary>
    protected HandlerServices Services => services;

    /// <summary>Authorizes an operation on the cluster.</summary>
    protected bool AllowsCluster(RequestContext context, AclOperation operation, OnDenial onRefusal = OnDenial.Fail) =>
        services.Authorizer.Allows(context, operation, AclResource.Cluster, IAuthorizer.ClusterName, onRefusal);

    /// <summary>Authorizes an operation on a topic.</summary>
    protected bool AllowsTopic(RequestContext context, AclOperation operation, string topic, OnDenial onRefusal = OnDenial.Fail) =>
        services.Authorizer.Allows(context, operation, AclResource.Topic, topic, onRefusal);

    /// <summary>Logs topic changes.</summary>
    protected TopicChangeLogger News { get; } = new(services.Logger, services.Cluster.Configs);

    /// <summary>Runs a controller decision and waits for its commit, up to the client's timeout.</summary>
    /// <param name="decide">The decision.</param>
    /// <param name="timeoutMs">The client's timeout.</param>
    /// <param name="committed">Called with the old metadata, the new metadata and the result, even if the client is no longer waiting.</param>
    /// <exception cref="TimeoutException">The timeout expired; the decision may still commit.</exception>
    protected Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide, int timeoutMs, Action<MetadataImage, MetadataImage, TResult>? committed = null) =>
        CommitAsync(decide, committed).WaitAsync(ControllerTimeouts.Of(timeoutMs), services.Time);

    /// <summary>
    /// Like <see cref="DecideAsync"/>, but also waits, within the client's timeout, for the topics' new partitions to elect leaders.
    /// </summary>
    protected async Task<TResult> GrowAsync<TResult>(
        IEnumerable<string> topics,
        Func<MetadataMachine, Decision<TResult>> decide,
        int timeoutMs,
        Action<MetadataImage, MetadataImage, TResult> committed)
    {
        var (before, started) = (services.Cluster.Image, services.Time.GetTimestamp());
        var result = await DecideAsync(decide, timeoutMs, committed);
        await services.Cluster.LedAsync(before, topics, ControllerTimeouts.LeftForLeaders(ControllerTimeouts.Of(timeoutMs), services.Time.GetElapsedTime(started)));
        return result;
    }

    private async Task<TResult> CommitAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide, Action<MetadataImage, MetadataImage, TResult>? committed)
    {
        var before = services.Cluster.Image;
        var result = await services.Cluster.DecideAsync(decide, CancellationToken.None);
        committed?.Invoke(before, services.Cluster.Image, result);
        return result;
    }
}
