using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Makes a handler in a scope, and has it work on a record.</summary>
/// <returns>Its output; nothing for a handler that is not exactly once.</returns>
internal delegate ValueTask<IReadOnlyList<OutputRecord>> HandlerCall<TKey, TValue>(IServiceProvider scope, ConsumedRecord<TKey, TValue> record, CancellationToken ct);
