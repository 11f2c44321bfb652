using System.Net;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Schedules password checks. Each takes milliseconds of CPU time, so concurrency is limited to leave CPUs for other
/// requests. Each address gets only a few slots in the shared queue, so a flood from one address delays other clients
/// by only a few checks. Re-authentications have a separate queue. Thread-safe.
/// </summary>
/// <param name="concurrency">
/// The number of concurrent checks for new clients, and also each address's number of slots in the shared queue.
/// </param>
#pragma warning disable CA1001 // SemaphoreSlim needs no disposal unless its wait handle is used.
internal sealed class PasswordChecks(int concurrency)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _common = new(concurrency);
    private readonly SemaphoreSlim _reauthentications = new(Math.Max(1, concurrency / 2));
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, (SemaphoreSlim Line, int Clients)> _addresses = [];

    /// <summary>Queues a password check and runs it on the thread pool.</summary>
    /// <param name="address">The client's address.</param>
    /// <param name="isReauthentication">True for a re-authentication.</param>
    /// <param name="cancellationToken">Cancels the wait when the client disconnects.</param>
    /// <exception cref="OperationCanceledException">The client disconnected before the check started.</exception>
    internal async Task<T> CheckAsync<T>(
        IPAddress address,
        bool isReauthentication,
        Func<T> check,
        CancellationToken cancellationToken
    )
    {
        if (isReauthentication)
            return await RunLimitedAsync(
                _reauthentications,
                () => Task.Run(check, cancellationToken),
                cancellationToken
            );
        var network = AuthenticationBackoff.NetworkOf(address);
        var semaphore = Enter(network);
        try
        {
            return await RunLimitedAsync(
                semaphore,
                () => RunLimitedAsync(_common, () => Task.Run(check, cancellationToken), cancellationToken),
                cancellationToken
            );
        }
        finally
        {
            Leave(network);
        }
    }

    private static async Task<T> RunLimitedAsync<T>(
        SemaphoreSlim semaphore,
        Func<Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        await semaphore.WaitAsync(cancellationToken);
        try
        {
            return await work();
        }
        finally
        {
            semaphore.Release();
        }
    }

    private SemaphoreSlim Enter(IPAddress network)
    {
        lock (_lock)
        {
            var (semaphore, clients) = _addresses.TryGetValue(network, out var known)
                ? known
                : (new SemaphoreSlim(concurrency), 0);
            _addresses[network] = (semaphore, clients + 1);
            return semaphore;
        }
    }

    private void Leave(IPAddress network)
    {
        lock (_lock)
        {
            var (semaphore, clients) = _addresses[network];
            if (clients == 1)
                _addresses.Remove(network);
            else
                _addresses[network] = (semaphore, clients - 1);
        }
    }
}
