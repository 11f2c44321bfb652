using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Net;
using RaftLog.Net.Polling;

namespace RaftLog.Server.Tests.Net;

public sealed class PolledConnectionTests : IAsyncDisposable
{
    private readonly SocketBlockPool _blocks = new();
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly SocketPollers _pollers;
    private readonly PolledListener _listener;

    public PolledConnectionTests()
    {
        Assert.SkipUnless(Epoll.IsSupported, "Needs epoll.");
        _pollers = new SocketPollers(SocketPoller.Threads, NullLogger.Instance);
        using var address = new ListenEndPoint(IPAddress.Loopback, 0);
        _listener = new PolledListener(address.Take()[0], _pollers, _blocks, slots: null);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _pollers.Dispose();
        _client.Dispose();
        _blocks.Dispose();
    }

    [Fact]
    public async Task Buffered_and_in_place_reads_take_turns_without_losing_bytes()
    {
        await using var connection = await ConnectAsync();
        var (input, direct) = (connection.Transport.Input, new byte[6]);

        await _client.SendAsync("piped"u8.ToArray(), Stop);
        var piped = (await input.ReadAtLeastAsync(5, Stop)).Buffer;
        Assert.Equal("piped"u8.ToArray(), piped.ToArray());
        input.AdvanceTo(piped.End);
        await _client.SendAsync("direct"u8.ToArray(), Stop);
        Assert.Equal(6, await ((PolledReader)input).ReceiveAsync(direct));

        Assert.Equal("direct"u8.ToArray(), direct);
    }

    [Fact]
    public async Task An_abort_fails_the_pending_read_resets_the_client_and_frees_the_block()
    {
        var connection = await ConnectAsync();
        var read = connection.Transport.Input.ReadAsync(Stop).AsTask();

        connection.Abort();

        Assert.True(connection.ConnectionClosed.IsCancellationRequested);
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => read);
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
            await ((PolledReader)connection.Input).ReceiveAsync(new byte[1]);
            await connection.Transport.Output.WriteAsync("rejected"u8.ToArray(), Stop);
        }

        using var reader = new StreamReader(new NetworkStream(_client));
        Assert.Equal("rejected", await reader.ReadToEndAsync(Stop));
        Assert.Equal(0, _client.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error));
    }

    [Fact]
    public async Task A_half_close_is_noticed_without_a_read_and_loses_no_bytes()
    {
        await using var connection = await ConnectAsync();
        await _client.SendAsync("last"u8.ToArray(), Stop);
        _client.Shutdown(SocketShutdown.Send);
        var closed = new TaskCompletionSource();
        await using (connection.ConnectionClosed.Register(closed.SetResult))
            await closed.Task.WaitAsync(Stop);

        var result = await connection.Input.ReadAtLeastAsync(5, Stop);

        Assert.True(result.IsCompleted);
        Assert.Equal("last"u8.ToArray(), result.Buffer.ToArray());
    }

    [Fact]
    public async Task A_cancelled_read_holds_no_block_and_leaves_the_connection_usable()
    {
        await using var connection = await ConnectAsync();
        using var cancellation = new CancellationTokenSource();
        var input = (PolledReader)connection.Input;

        var read = input.ReadAsync(cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        var inPlace = input.ReceiveAsync(new byte[1]).AsTask();
        input.CancelPendingRead();
        Assert.Equal(0, await inPlace);
        Assert.True((await input.ReadAsync(Stop)).IsCanceled);
        Assert.Equal(0, _blocks.RentedBytes);

        await _client.SendAsync("x"u8.ToArray(), Stop);
        Assert.Equal(1, (await input.ReadAsync(Stop)).Buffer.Length);
    }

    [Fact]
    public async Task A_stream_larger_than_the_socket_buffers_is_echoed_unchanged()
    {
        await using var connection = await ConnectAsync();
        await using var client = new NetworkStream(_client);
        var (sent, echoed, random) = (new byte[24 << 20], new byte[24 << 20], new Random(1));
        random.NextBytes(sent);
        var writing = client.WriteAsync(sent, Stop).AsTask();
        List<ArraySegment<byte>> pieces = [];
        for (var left = sent.Length; left > 0; left -= pieces[^1].Count)
        {
            var length = Math.Min(left, random.Next(1, 300_000));
            var piece = (await connection.Input.ReadAtLeastAsync(length, Stop)).Buffer.Slice(0, length);
            pieces.Add(piece.ToArray());
            connection.Input.AdvanceTo(piece.End);
        }

        await Task.WhenAll(
            writing,
            connection.Socket.SendAsync(pieces).AsTask(),
            client.ReadExactlyAsync(echoed, Stop).AsTask()
        );

        Assert.True(sent.AsSpan().SequenceEqual(echoed));
        Assert.Equal(0, _blocks.RentedBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_blocked_write_fails_when_either_end_resets(bool byClient)
    {
        await using var connection = await ConnectAsync();
        var write = connection.Output.WriteAsync(new byte[64 << 20], Stop).AsTask();

        if (byClient)
            _client.Close(timeout: 0);
        else
            connection.Abort();

        await Assert.ThrowsAnyAsync<IOException>(() => write);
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

    private async Task<PolledConnection> ConnectAsync()
    {
        await _client.ConnectAsync(_listener.EndPoint, Stop);
        return Assert.IsType<PolledConnection>(await _listener.AcceptAsync(Stop));
    }
}
