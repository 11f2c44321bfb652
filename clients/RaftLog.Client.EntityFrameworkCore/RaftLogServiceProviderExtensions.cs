using RaftLog.Client.EntityFrameworkCore.Outbox;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Lets a test wait for an outbox.</summary>
public static class RaftLogServiceProviderExtensions
{
    /// <summary>Waits until consumers can read all records that were committed before this call.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="timeout">The longest wait; null for 30 seconds.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <typeparam name="TContext">A context for which <c>AddOutbox</c> is registered.</typeparam>
    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    /// <exception cref="TimeoutException">A record is still unpublished. The message says why.</exception>
    public static Task WaitForOutboxAsync<TContext>(
        this IServiceProvider services,
        TimeSpan? timeout = null,
        CancellationToken ct = default
    )
        where TContext : DbContext =>
        OutboxMonitor.Of<TContext>(services).WaitAsync(timeout ?? TimeSpan.FromSeconds(30), ct);
}
