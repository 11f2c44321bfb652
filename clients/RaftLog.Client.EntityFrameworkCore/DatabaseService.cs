using Microsoft.Extensions.Hosting;
using RaftLog.Client.Hosting;
using RaftLog.Client.Hosting.Handlers;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// Checks the setup of an outbox or inbox before any service starts, and runs its loops. They start after all other
/// services, which may migrate the database, and stop after all others, which may still add records.
/// </summary>
/// <typeparam name="TInterceptor">The interceptor that the context must have.</typeparam>
/// <param name="database">The context.</param>
/// <param name="table">The table that the model must have.</param>
/// <param name="checkOptions">Throws an <see cref="ArgumentException"/> for an invalid option.</param>
internal sealed class DatabaseService<TInterceptor>(Database database, string table, Action checkOptions)
    : IHostedLifecycleService,
        IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <summary>The call that has added this service, for errors.</summary>
    internal required string Registration { get; init; }

    /// <summary>The call that adds the table, for errors.</summary>
    internal required string ModelCall { get; init; }

    /// <summary>
    /// Runs after the model is checked. Throws an <see cref="InvalidOperationException"/> if the context is registered
    /// in an unfit way.
    /// </summary>
    internal Func<Task> PrepareAsync { get; init; } = static () => Task.CompletedTask;

    /// <summary>Each runs until its token is cancelled, and does not throw.</summary>
    internal required IReadOnlyList<Func<CancellationToken, Task>> Loops { get; init; }

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            checkOptions();
            await database.UseAsync(CheckModelAsync).ConfigureAwait(false);
            await PrepareAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            var reason = e is ArgumentException invalid ? ExceptionMessages.Of(invalid) : e.Message;
            throw new InvalidOperationException($"{Registration}: {reason}", e);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _running = Task.WhenAll(Loops.Select(loop => Task.Run(() => loop(_stopping.Token), CancellationToken.None)));
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Another service may have used up the host's timeout, and a relay needs a moment to release its lease.
        await _running
            .WaitAsync(HandlerService.FinalCleanupTimeout, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Ends the loops of a host that is disposed without being stopped. The source has nothing to release.
    /// </summary>
    public void Dispose() => _stopping.Cancel();

    private Task CheckModelAsync(DbContext context) =>
        !context.Database.IsRelational()
            ? throw new InvalidOperationException("It needs a relational database, such as SQLite.")
        : context.Model.FindEntityType(table) is null
            ? throw new InvalidOperationException(
                $"The model lacks the table {table}. Call modelBuilder.{ModelCall}() in OnModelCreating, and add a migration."
            )
        : Interceptors.Find<TInterceptor>(context) is null
            ? throw new InvalidOperationException(
                "The context's options were replaced after this call. Register them with AddDbContext, and repeat this call afterwards."
            )
        : Task.CompletedTask;
}
