using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>One run of an execution strategy's delegate.</summary>
/// <param name="Strategy">Null outside a strategy.</param>
/// <param name="Failures">The number of earlier runs.</param>
internal readonly record struct StrategyAttempt(ExecutionStrategy? Strategy, int Failures)
{
    internal static StrategyAttempt Current =>
        ExecutionStrategy.Current is { } strategy ? new(strategy, ExceptionsOf(strategy).Count) : default;

    internal bool IsRetryOf(StrategyAttempt earlier) => Strategy == earlier.Strategy && Failures > earlier.Failures;

    /// <summary>The property is protected.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ExceptionsEncountered")]
    private static extern List<Exception> ExceptionsOf(ExecutionStrategy strategy);
}
