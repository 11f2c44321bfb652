using System.Net;
using System.Net.Sockets;

namespace RaftLog.Primitives;

/// <summary>
/// Opens a TCP connection to any address of a host, as in RFC 8305. The next address is tried as soon as an attempt
/// fails, or has been silent for a moment, and the first connection wins. Every outgoing connection uses this class.
/// </summary>
/// <remarks><c>Socket.Connect</c> would spend the caller's whole timeout on an address that drops packets.</remarks>
public static class HostConnector
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Resolves the host and connects. The socket has Nagle's algorithm disabled.</summary>
    /// <exception cref="SocketException">The name is unknown, or every address has failed.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken ct) =>
        await ConnectAsync(
                IPAddress.TryParse(host, out var literal)
                    ? [literal]
                    : await Dns.GetHostAddressesAsync(host, ct).ConfigureAwait(false),
                (socket, address, end) => socket.ConnectAsync(address, port, end).AsTask(),
                ct
            )
            .ConfigureAwait(false);

    /// <summary>A <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(context);
        var socket = await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, ct).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Connects to one of the addresses, which are tried in order.</summary>
    /// <param name="addresses">The host's addresses.</param>
    /// <param name="connect">Connects a new socket. Its task must end when the token is cancelled.</param>
    /// <param name="ct">Cancels all attempts.</param>
    /// <exception cref="SocketException">Every address has failed.</exception>
    public static async Task<Socket> ConnectAsync(
        IReadOnlyList<IPAddress> addresses,
        Func<Socket, IPAddress, CancellationToken, Task> connect,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(addresses);
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(ct);
        List<Task<Socket>> attempts = [];
        var failure = new SocketException((int)SocketError.HostNotFound);
        try
        {
            for (var next = 0; next < addresses.Count || attempts.Count > 0; )
            {
                ct.ThrowIfCancellationRequested();
                if (next < addresses.Count)
                    attempts.Add(AttemptAsync(addresses[next++], connect, losers.Token));
                var delay = Task.Delay(next < addresses.Count ? AttemptDelay : Timeout.InfiniteTimeSpan, losers.Token);
                if (await Task.WhenAny([.. attempts, delay]).ConfigureAwait(false) is not Task<Socket> ended)
                    continue;
                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException e)
                {
                    // A refusal proves that the host is up, which says more than an unusable address family.
                    failure = failure.SocketErrorCode == SocketError.ConnectionRefused ? failure : e;
                }
            }

            throw failure;
        }
        finally
        {
            if (attempts.Count > 0)
                await losers.CancelAsync().ConfigureAwait(false);
            attempts.ForEach(Discard);
        }
    }

    private static async Task<Socket> AttemptAsync(
        IPAddress address,
        Func<Socket, IPAddress, CancellationToken, Task> connect,
        CancellationToken ct
    )
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await connect(socket, address, ct).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            // On some systems Dispose blocks until a pending connect finishes, which can take minutes.
            _ = Task.Run(socket.Dispose, CancellationToken.None);
            throw;
        }
    }

    /// <summary>Closes a losing attempt's connection, or observes its exception.</summary>
    private static void Discard(Task<Socket> attempt) =>
        attempt.ContinueWith(
            static ended =>
            {
                if (ended.IsCompletedSuccessfully)
                    ended.Result.Dispose();
                return ended.Exception;
            },
            CancellationToken.None,
            TaskContinuationOptions.None,
            TaskScheduler.Default
        );
}
