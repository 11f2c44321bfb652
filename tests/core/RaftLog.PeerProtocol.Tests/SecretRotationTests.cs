using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

public class SecretRotationTests
{
    private static readonly byte[] Old = "the previous secret of the cluster"u8.ToArray();
    private static readonly byte[] New = "the new secret of the cluster"u8.ToArray();

    private readonly Dictionary<int, byte[][]> _secrets = new() { [1] = [Old], [2] = [Old] };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Brokers_connect_both_ways_if_they_have_one_secret_in_common(bool hasRestarted)
    {
        (_secrets[1], _secrets[2]) = ([New, Old], [hasRestarted ? New : Old]);
        await using var a = await StartAsync(1);
        await using var b = await StartAsync(2);

        await TestPeer.ConnectAsync(a, b);

        Assert.Equal(
            [7],
            (await a.Transport.CallAsync(b.Node, 1, new byte[] { 7 }, TestContext.Current.CancellationToken)).ToArray()
        );
    }

    [Fact]
    public async Task Connections_move_to_the_new_secret_and_survive_the_end_of_the_overlap()
    {
        await using var a = await StartAsync(1);
        await using var b = await StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        _secrets[2] = [New, Old];

        Rotate(a, New, Old);
        await a.Pulse.UntilAsync(
            () => a.Status is { Reconnects: 5, IsConnected: true, IsBulkConnected: true },
            "all lanes reconnect"
        );
        Rotate(a, New);

        Assert.True(a.Status is { Reconnects: 5, IsConnected: true, IsBulkConnected: true });
    }

    [Fact]
    public async Task A_peer_that_has_only_the_expired_secret_is_disconnected_and_rejected()
    {
        await using var a = await StartAsync(1);
        await using var b = await StartAsync(2);
        await TestPeer.ConnectAsync(a, b);

        Rotate(a, New);

        await b.LoggedAsync(LogLevel.Error, "secrets of the two brokers differ");
        await a.LoggedAsync(LogLevel.Error, "secrets of the two brokers differ");
    }

    private Task<TestPeer> StartAsync(int node) =>
        TestPeer.StartAsync(node, configure: options => options with { SharedSecrets = () => _secrets[node] });

    private void Rotate(TestPeer peer, params byte[][] secrets)
    {
        _secrets[peer.Node.Value] = secrets;
        peer.Transport.ApplySharedSecrets();
    }
}
