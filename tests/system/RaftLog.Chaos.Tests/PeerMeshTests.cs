using System.Net;
using System.Net.Sockets;
using RaftLog.Chaos.Proxies;

namespace RaftLog.Chaos.Tests;

/// <summary>Both sockets are in this process; the mesh treats them as a connection from broker 0 to broker 1.</summary>
public sealed class PeerMeshTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan AWhile = TimeSpan.FromMilliseconds(300);

    private readonly List<int> _ports = FreePorts.Take(3);
    private readonly TcpListener _target = new(IPAddress.Loopback, 0);
    private readonly PeerMesh _mesh;
    private readonly Socket _near = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private int? _caller = Environment.ProcessId;

    public PeerMeshTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The mesh finds the owner of a socket in /proc.");
        _target.Start();
        _mesh = new PeerMesh(_ports[..2], [_ports[2], ((IPEndPoint)_target.LocalEndpoint).Port], i =>
            i == 0 ? _caller : null
        );
    }

    public void Dispose()
    {
        _near.Dispose();
        _mesh.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task Bytes_go_both_ways()
    {
        using var far = await ConnectAsync();

        await _near.SendAsync(new byte[] { 1, 2 });
        Assert.Equal(2, await ReceiveAsync(far));
        await far.SendAsync(new byte[] { 3 });
        Assert.Equal(1, await ReceiveAsync(_near));
    }

    [Fact]
    public async Task A_cut_link_blocks_one_direction_and_delivers_its_bytes_after_healing()
    {
        using var far = await ConnectAsync();
        _mesh[0, 1].Cut();

        await _near.SendAsync(new byte[] { 1 });
        await far.SendAsync(new byte[] { 2, 2 });

        Assert.Equal(2, await ReceiveAsync(_near));
        var late = ReceiveAsync(far);
        await Assert.ThrowsAsync<TimeoutException>(() => late.WaitAsync(AWhile, Cancellation));
        _mesh.HealAll();
        Assert.Equal(1, await late);
    }

    [Fact]
    public async Task A_cut_link_blocks_new_connections_until_it_heals()
    {
        _mesh[1, 0].Cut();
        await _near.ConnectAsync(IPAddress.Loopback, _ports[1], Cancellation);

        var accepted = _target.AcceptSocketAsync(Cancellation).AsTask();
        await Assert.ThrowsAsync<TimeoutException>(() => accepted.WaitAsync(AWhile, Cancellation));
        _mesh.HealAll();
        (await accepted.WaitAsync(Soon, Cancellation)).Dispose();
    }

    [Fact]
    public async Task A_reset_closes_both_sides_of_a_connection()
    {
        using var far = await ConnectAsync();

        _mesh.Reset(1, 0);

        foreach (var end in (Socket[])[_near, far])
        {
            await Assert.ThrowsAsync<SocketException>(async () => Assert.NotEqual(0, await ReceiveAsync(end)));
        }
    }

    [Fact]
    public async Task A_graceful_close_is_forwarded()
    {
        using var far = await ConnectAsync();

        _near.Shutdown(SocketShutdown.Send);

        Assert.Equal(0, await ReceiveAsync(far));
        await far.SendAsync(new byte[] { 3 });
        Assert.Equal(1, await ReceiveAsync(_near));
    }

    [Fact]
    public async Task A_bandwidth_limit_throttles_a_link()
    {
        using var far = await ConnectAsync();
        _mesh[0, 1].BytesPerSecond = 10_000;
        var clock = System.Diagnostics.Stopwatch.StartNew();

        await _near.SendAsync(new byte[3000]);
        for (var got = 0; got < 3000; )
            got += await ReceiveAsync(far);

        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(0.29), $"{clock.Elapsed}");
    }

    [Fact]
    public async Task Unknown_peers_are_rejected_and_counted()
    {
        _caller = 1;

        // The reset may arrive before ConnectAsync completes.
        await Assert.ThrowsAsync<SocketException>(async () =>
        {
            await _near.ConnectAsync(IPAddress.Loopback, _ports[1], Cancellation);
            Assert.NotEqual(0, await ReceiveAsync(_near));
        });
        Assert.Equal(1, _mesh.RejectedConnections);
    }

    private async Task<Socket> ConnectAsync()
    {
        await _near.ConnectAsync(IPAddress.Loopback, _ports[1], Cancellation);
        return await _target.AcceptSocketAsync(Cancellation).AsTask().WaitAsync(Soon, Cancellation);
    }

    private static async Task<int> ReceiveAsync(Socket socket)
    {
        using var limit = new CancellationTokenSource(Soon);
        return await socket.ReceiveAsync(new byte[4096].AsMemory(), limit.Token);
    }
}
