using System.Collections.Concurrent;
using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Tests;

/// <summary>Records authorization checks, and allows everything that the test does not forbid.</summary>
internal sealed class RecordingAuthorizer : IAuthorizer
{
    private readonly ConcurrentDictionary<ApiKey, TaskCompletionSource> _asked = new();

    internal ConcurrentQueue<(ApiKey Api, AccessCheck Check)> Checks { get; } = [];

    /// <summary>The principals of the recorded checks.</summary>
    internal ConcurrentQueue<string> Principals { get; } = [];

    internal Func<AccessCheck, string, bool> Forbids { get; set; } = static (_, _) => false;

    public bool HasAcls => true;

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    )
    {
        var check = new AccessCheck(operation, resource);
        Checks.Enqueue((context.Api, check));
        Principals.Enqueue(context.Client.Principal);
        _asked.GetOrAdd(context.Api, static _ => NewCompletion()).TrySetResult();
        return !Forbids(check, name);
    }

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
        Allows(context, operation, resource, "some");

    /// <summary>Completes when a handler of the API has begun to work.</summary>
    internal Task WaitForAsync(ApiKey api) =>
        _asked
            .GetOrAdd(api, static _ => NewCompletion())
            .Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

    private static TaskCompletionSource NewCompletion() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
