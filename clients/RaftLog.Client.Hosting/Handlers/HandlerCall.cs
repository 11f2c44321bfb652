using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Resolves a handler from a scope, and calls it.</summary>
/// <typeparam name="TInput">A record, or a list of records.</typeparam>
/// <returns>The handler's output; empty unless it is an exactly-once handler.</returns>
internal delegate ValueTask<IReadOnlyList<OutputRecord>> HandlerCall<in TInput>(
    IServiceProvider scope,
    TInput input,
    CancellationToken ct
);
