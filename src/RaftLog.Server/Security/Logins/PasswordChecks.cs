using System.Net;

namespace RaftLog.Server.Security.Logins;

/// <summary>
/// Schedules password checks. Each takes milliseconds of CPU time, so concurrency is limited to leave CPUs for other requests. Each address gets only
/// a few slots in the shared queue, so a flood from one address delays other clients by only a few checks. Re-authentications have a separate queue.
/// Thread-safe.
/// </summary>
/// <param name="atOnce">The number of concurrent checks for new clients, and also each address's number of slots in the shared queue.</param>
#pragma warning disable CA1001 // SemaphoreSlim needs no disposal unless its wait handle is used.
internal sealed class PasswordChecks(int atOnce)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _common = new(atOnce);
    private readonly SemaphoreSlim _repeated = new(Math.Max(1, atOnce / 2));
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, (SemaphoreSlim Line, int Clients)> _addresses = [];

    /// <summary>Queues a password check and runs it on the thread pool.</summary>
    /// <param name="address">The client's address.</param>
    /// <param name="isRepeated">True for a re-authentication.</param>
    /// <param name="check">The check.</param>
    /// <param name="clientGone">Cancels the wait when the client disconnects.</param>
    /// <exception cref="OperationCanceledException">The client disconnected before the check started.</exception>
    internal async Task<T> CheckAsync<T>(IPAddress address, bool isRepeated, Func<T> check, CancellationToken clientGone)
    {
        if (isRepeated) return await InTurnAsync(_repeated, () => Task.Run(check, clientGone), clientGone);
        var network = AuthenticationBackoff.NetworkOf(address);
        var line = Enter(network);
        try
        {
            return await InTurnAsync(line, () => InTurnAsync(_common, () => Task.Run(check, clientGone), clientGone), clientGone);
        }
        finally
        {
            Leave(network);
        }
    }

    private static async Task<T> InTurnAsync<T>(SemaphoreSlim line, Func<Task<T>> work, CancellationToken clientGone)
    {
        await line.WaitAsync(clientGone);
        try
        {
            return await work();
        }
        finally
        {
            line.Release();
        }
    }

    private SemaphoreSlim Enter(IPAddress network)
    {
        lock (_lock)
        {
            var (line, clients) = _addresses.TryGetValue(network, out var known) ? known : (new SemaphoreSlim(atOnce), 0);
            _addresses[network] = (line, clients + 1);
            return line;
        }
    }

    private void Leave(IPAddress network)
    {
        lock (_lock)
        {
            var (line, clients) = _addresses[network];
            if (clients == 1) _addresses.Remove(network);
            else _addresses[network] = (line, clients - 1);
        }
    }
}
