using Microsoft.Extensions.Time.Testing;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>Calls between brokers get a response, or fail with a reason.</summary>
public class CallTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Large_requests_and_responses_are_carried_whole()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var request = new byte[20 << 20];
        new Random(7).NextBytes(request);

        var response = await a.Transport.CallAsync(b.Node, 1, request, Token);

        Assert.True(response.Span.SequenceEqual(request));
    }

    [Fact]
    public async Task Many_requests_at_once_get_their_own_responses_in_any_order()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var asked = 0;
        b.OnCall = async (_, _, request, _) =>
        {
            var number = request.Span[0];
            if (Interlocked.Increment(ref asked) == 100)
                all.SetResult();
            await all.Task;
            return new[] { number };
        };

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(i => a.Transport.CallAsync(b.Node, 1, new[] { (byte)i }, Token))
        );

        Assert.Equal(
            Enumerable.Range(0, 100).Select(static i => (byte)i),
            responses.Select(static response => response.Span[0])
        );
    }

    [Fact]
    public async Task A_handler_exception_reaches_the_caller()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        b.OnCall = static (_, _, _, _) => throw new InvalidOperationException("not now");

        var failure = await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, Token)
        );

        Assert.Equal("not now", failure.Message);
    }

    [Fact]
    public async Task Requests_beyond_the_peer_limit_are_rejected()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2, configure: static options =>
            options with
            {
                CallsInProgressMax = 2,
            }
        );
        await TestPeer.ConnectAsync(a, b);
        var mayAnswer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.OnCall = async (_, _, _, _) =>
        {
            await mayAnswer.Task;
            return default;
        };

        var calls = Enumerable.Range(0, 3).Select(_ => a.Transport.CallAsync(b.Node, 1, default, Token)).ToArray();
        var first = await Task.WhenAny(calls);
        var failure = await Assert.ThrowsAsync<PeerCallException>(() => first);
        mayAnswer.SetResult();
        await Task.WhenAll(calls.Where(call => call != first));

        Assert.Contains("too many requests", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_peer_and_an_unreachable_one_are_distinguished()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await using var proxy = new FaultProxy(b.Address);
        proxy.Refuse();
        a.Introduce(b, proxy.Address);

        var unknown = await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(new NodeId(9), 1, default, Token)
        );
        var unreachable = await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, Token)
        );

        Assert.Contains("not a known peer", unknown.Message, StringComparison.Ordinal);
        Assert.Contains("cannot be reached", unreachable.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_fails_when_its_connection_breaks_and_the_handler_is_notified()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await using var proxy = new FaultProxy(b.Address);
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.OnCall = async (_, _, _, gone) =>
        {
            using var registration = gone.Register(cancelled.SetResult);
            b.Pulse.Beat();
            proxy.Cut();
            await cancelled.Task;
            gone.ThrowIfCancellationRequested();
            return default;
        };
        a.Introduce(b, proxy.Address);
        await a.UntilConnectedAsync();

        var failure = await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, Token)
        );
        await cancelled.Task.WaitAsync(Token);

        Assert.Contains("was lost before the response arrived", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_with_its_own_deadline_outlasts_the_timeout()
    {
        var time = new FakeTimeProvider();
        await using var a = await StartWithClockAsync(time);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var mayAnswer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.OnCall = async (_, kind, _, _) =>
        {
            await mayAnswer.Task;
            return new byte[] { kind };
        };

        var call = a.Transport.CallUntilAsync(b.Node, 1, default, Token);
        time.Advance(PeerCalls.Timeout);
        mayAnswer.SetResult();

        Assert.Equal(1, (await call).Span[0]);
    }

    [Fact]
    public async Task Cancelling_a_call_keeps_the_connection_open()
    {
        var time = new FakeTimeProvider();
        await using var a = await StartWithClockAsync(time);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var mayAnswer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.OnCall = async (_, kind, _, _) =>
        {
            if (kind != 3)
                await mayAnswer.Task;
            return new byte[] { kind };
        };
        using var impatient = new CancellationTokenSource();

        var cancelled = a.Transport.CallAsync(b.Node, 1, default, impatient.Token);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        var unanswered = a.Transport.CallAsync(b.Node, 2, default, Token);
        time.Advance(PeerCalls.Timeout);
        var late = await Assert.ThrowsAsync<PeerCallException>(() => unanswered);
        mayAnswer.SetResult();
        var response = await a.Transport.CallAsync(b.Node, 3, default, Token);

        Assert.Contains("did not respond within the timeout of 30 s", late.Message, StringComparison.Ordinal);
        Assert.Equal(3, response.Span[0]);
        Assert.Equal(0, a.Status.Reconnects);
    }

    private static Task<TestPeer> StartWithClockAsync(TimeProvider time) =>
        TestPeer.StartAsync(1, configure: options => options with { SilenceMax = 2 * PeerCalls.Timeout, Time = time });
}
