using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// An execution strategy that never retries, and that suspends the context's own strategy. That strategy would reject
/// an explicit transaction, or repeat work with the tracked entities of the failed attempt. The callers retry with a
/// new context instead.
/// </summary>
internal sealed class SingleAttempt(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
{
    /// <summary>EF Core buffers the results of queries only for a strategy that retries.</summary>
    public override bool RetriesOnFailure { get; } = context.Database.CreateExecutionStrategy().RetriesOnFailure;

    internal static Task RunAsync(DbContext context, Func<Task> work) => new SingleAttempt(context).ExecuteAsync(work);

    /// <summary>Nothing is repeated, so an existing transaction does no harm.</summary>
    protected override void OnFirstExecution() { }

    protected override bool ShouldRetryOn(Exception exception) => false;
}
