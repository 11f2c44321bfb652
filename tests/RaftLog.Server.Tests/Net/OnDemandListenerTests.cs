using System.Buffers;
using System.Net;
using System.Net.Sockets;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class OnDemandListenerTests : IAsyncDisposable
{
    private readonly SocketBlockPool _blocks = new();
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly OnDemandListener _listener;

    public OnDemandListenerTests()
    {
        using var address = new ListenEndPoint(IPAddress.Loopback, 0);
        _listener = new OnDemandListener(address.Take()[0], _blocks, slots: null);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _client.Dispose();
        _blocks.Dispose();
    }

    [Fact]
    public async Task The_pipe_and_the_stream_take_turns_without_losing_bytes()
    {
        await using var connection = await ConnectAsync();
        var (input, direct) = (connection.Transport.Input, new byte[6]);

        await _client.SendAsync("piped"u8.ToArray(), Stop);
        var piped = (await input.ReadAtLeastAsync(5, Stop)).Buffer;
        Assert.Equal("piped"u8.ToArray(), piped.ToArray());
        input.AdvanceTo(piped.End);
        await _client.SendAsync("direct"u8.ToArray(), Stop);
        await connection.Stream.ReadExactlyAsync(direct, Stop);

        Assert.Equal("direct"u8.ToArray(), direct);
    }

    [Fact]
    public async Task An_abort_fails_the_pending_read_resets_the_client_and_frees_the_block()
    {
        var connection = await ConnectAsync();
        var read = connection.Transport.Input.ReadAsync(Stop).AsTask();

        connection.Abort();

        Assert.True(connection.ConnectionClosed.IsCancellationRequested);
        await Assert.ThrowsAsync<IOException>(() => read);
        await Assert.ThrowsAsync<SocketException>(async () => await _client.ReceiveAsync(new byte[1], Stop));
        await connection.DisposeAsync();
        Assert.Equal(0, _blocks.RentedBytes);
    }

    [Fact]
    public async Task A_client_whose_request_was_not_read_gets_the_response_and_no_reset()
    {
        await using (var connection = await ConnectAsync())
        {
            await _client.SendAsync("hello"u8.ToArray(), Stop);
            await connection.Stream.ReadExactlyAsync(new byte[1], Stop);
            await connection.Transport.Output.WriteAsync("rejected"u8.ToArray(), Stop);
        }

        using var reader = new StreamReader(new NetworkStream(_client));
        Assert.Equal("rejected", await reader.ReadToEndAsync(Stop));
        Assert.Equal(0, _client.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_that_ended_before_it_was_accepted_is_skipped(bool wasReset)
    {
        using (var probe = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new(wasReset, 0) })
            await probe.ConnectAsync(_listener.EndPoint, Stop);

        await using var connection = await ConnectAsync();

        Assert.Equal(((IPEndPoint)_client.LocalEndPoint!).Port, ((IPEndPoint)connection.RemoteEndPoint!).Port);
    }

    [Fact]
    public async Task Unbinding_ends_a_pending_accept()
    {
        var accepting = _listener.AcceptAsync(Stop);

        await _listener.UnbindAsync(Stop);

        Assert.Null(await accepting);
    }

    private async Task<OnDemandConnection> ConnectAsync()
    {
        await _client.ConnectAsync(_listener.EndPoint, Stop);
        return Assert.IsType<OnDemandConnection>(await _listener.AcceptAsync(Stop));
    }
}
