using System.Net;
using System.Net.Sockets;

namespace RaftLog.Primitives.Tests;

/// <summary>The attempts are simulated, so nothing is sent to these addresses.</summary>
public sealed class HostConnectorTests
{
    private static readonly IPAddress Silent = IPAddress.Parse("192.0.2.1");
    private static readonly IPAddress Refusing = IPAddress.Parse("192.0.2.2");
    private static readonly IPAddress Unroutable = IPAddress.Parse("192.0.2.3");
    private static readonly IPAddress Listening = IPAddress.Parse("192.0.2.4");

    private readonly List<(Socket Socket, Task Attempt)> _attempts = [];

    [Fact]
    public async Task A_silent_or_refusing_address_does_not_hide_the_next_ones()
    {
        using var socket = await HostConnector.ConnectAsync(
            [Silent, Refusing, Listening, Unroutable],
            Attempt,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(3, _attempts.Count);
        Assert.Same(_attempts[2].Socket, socket);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _attempts[0].Attempt);
    }

    [Fact]
    public async Task If_every_address_fails_a_refusal_is_reported_before_other_errors()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() =>
            HostConnector.ConnectAsync(
                [Unroutable, Refusing, Unroutable],
                Attempt,
                TestContext.Current.CancellationToken
            )
        );

        Assert.Equal((SocketError.ConnectionRefused, 3), (failure.SocketErrorCode, _attempts.Count));
    }

    [Fact]
    public async Task Cancellation_ends_the_attempts()
    {
        using var giveUp = new CancellationTokenSource();
        var connecting = HostConnector.ConnectAsync([Silent], Attempt, giveUp.Token);

        await giveUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Assert.Single(_attempts).Attempt);
    }

    private Task Attempt(Socket socket, IPAddress address, CancellationToken end)
    {
        var error = address.Equals(Refusing) ? SocketError.ConnectionRefused : SocketError.NetworkUnreachable;
        var attempt =
            address.Equals(Listening) ? Task.CompletedTask
            : address.Equals(Silent) ? new TaskCompletionSource().Task.WaitAsync(end)
            : Task.FromException(new SocketException((int)error));
        _attempts.Add((socket, attempt));
        return attempt;
    }
}
