using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>Admission and rejection of peers, and how both sides report a rejection.</summary>
public class AdmissionTests
{
    private static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 7);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("secret", "secrets of the two brokers differ")]
    [InlineData("cluster", "belongs to cluster")]
    [InlineData("newer", "the release of node 1 is too old for a rolling upgrade")]
    [InlineData("older", "the release of node 2 is too old for a rolling upgrade")]
    public async Task A_mismatched_peer_is_rejected_and_both_sides_report_why(string misfit, string said)
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2, misfit == "cluster" ? "another" : "test", options =>
            misfit switch
            {
                "secret" => options with
                {
                    SharedSecrets = static () => [Encoding.ASCII.GetBytes("some other secret")],
                },
                "newer" => options with { Versions = new PeerVersionRange(3, 4) },
                "older" => options with { Versions = new PeerVersionRange(1, 1) },
                _ => options,
            }
        );
        a.Introduce(b);

        var failure = await Assert.ThrowsAsync<PeerCallException>(() =>
            a.Transport.CallAsync(b.Node, 1, default, Token)
        );
        await Assert.ThrowsAsync<PeerCallException>(() => a.Transport.CallAsync(b.Node, 1, default, Token));
        await Assert.ThrowsAsync<PeerCallException>(() => a.Transport.CallAsync(b.Node, 1, default, Token));

        Assert.Contains(said, failure.Message, StringComparison.Ordinal);
        await a.LoggedAsync(LogLevel.Error, said);
        await b.LoggedAsync(LogLevel.Warning, said);
        Assert.Equal(
            (false, misfit == "cluster", misfit == "older"),
            (a.Status.IsConnected, a.Status.IsOtherCluster, a.Status.IsTooOld)
        );
    }

    [Fact]
    public async Task Nodes_without_a_cluster_make_requests_only_until_they_join_one()
    {
        await using var a = await TestPeer.StartAsync(1, cluster: null);
        await using var b = await TestPeer.StartAsync(2, cluster: null);
        a.Introduce(b);
        b.Introduce(a);
        var askers = new List<string?>();
        b.OnCall = (from, kind, _, _) =>
        {
            askers.Add(from.ClusterId);
            if (kind == 2)
                b.Transport.BindToCluster("formed");
            return ValueTask.FromResult<ReadOnlyMemory<byte>>(new byte[] { kind });
        };

        Assert.Equal(1, (await a.Transport.CallAsync(b.Node, 1, default, Token)).Span[0]);
        Assert.True(a.Status.IsCallsOnly);
        a.Transport.SendHeartbeat(b.Node, default);
        Assert.Equal(1, a.Status.MessagesDropped);

        // The node that forms the cluster joins first. The other node joins during a call, and its response still
        // arrives.
        a.Transport.BindToCluster("formed");
        Assert.Equal(2, (await a.Transport.CallAsync(b.Node, 2, default, Token)).Span[0]);
        await a.Pulse.UntilAsync(
            () => a.Status is { IsConnected: true, IsBulkConnected: true, IsCallsOnly: false },
            "both lanes of members"
        );
        await b.UntilConnectedAsync();
        a.Transport.SendHeartbeat(b.Node, new NodeHeartbeat(new QuiesceDigest(1, 1)));
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "a heartbeat");
        await a.Transport.CallAsync(b.Node, 3, default, Token);

        Assert.False(a.Status.IsCallsOnly);
        Assert.Null(askers[0]);
        Assert.Equal("formed", askers[^1]);
        Assert.Throws<InvalidOperationException>(() => a.Transport.BindToCluster("another"));
    }

    [Theory]
    [InlineData("GET /metrics HTTP/1.1\r\n", "HTTP")]
    [InlineData("????????????????", "peer protocol")]
    public async Task Garbage_is_rejected_and_identified_in_the_log(string garbage, string named)
    {
        await using var b = await TestPeer.StartAsync(2);
        using var client = new TcpClient();
        await client.ConnectAsync(b.Address.Host, b.Address.Port, Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(garbage), Token);

        var response = new MemoryStream();
        await client.GetStream().CopyToAsync(response, Token);

        Assert.True(HandshakeCodec.TryReadRejection(response.ToArray(), out var rejection));
        Assert.Equal(HandshakeRejectionCode.Malformed, rejection!.Code);
        await b.LoggedAsync(LogLevel.Warning, named);
        Assert.Single(b.Logs.Of(LogLevel.Warning));
    }

    [Fact]
    public async Task A_silent_connection_is_closed()
    {
        await using var b = await TestPeer.StartAsync(2, configure: static options =>
            options with
            {
                HandshakeTimeout = TimeSpan.FromMilliseconds(100),
            }
        );
        using var client = new TcpClient();
        await client.ConnectAsync(b.Address.Host, b.Address.Port, Token);

        var closed = await Record.ExceptionAsync(async () =>
            Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1], Token))
        );

        Assert.True(closed is null or IOException);
        await b.LoggedAsync(LogLevel.Warning, "timed out");
        Assert.Single(b.Logs.Of(LogLevel.Warning));
    }

    [Fact]
    public async Task Beyond_the_limit_of_silent_connections_new_ones_are_asked_to_retry()
    {
        await using var b = await TestPeer.StartAsync(2, configure: static options =>
            options with
            {
                PendingHandshakesMax = 1,
            }
        );
        using var one = new TcpClient();
        using var other = new TcpClient();

        // Connections are served concurrently, so either may get the slot.
        Task<byte[]>[] responses = [ListenAsync(one), ListenAsync(other)];
        var response = await await Task.WhenAny(responses);

        Assert.True(HandshakeCodec.TryReadRejection(response, out var rejection));
        Assert.Equal(HandshakeRejectionCode.Busy, rejection!.Code);
        Assert.Contains(responses, static each => !each.IsCompleted);

        // A shutdown does not wait for the other connection's handshake timeout, which is a minute.
        await b.StopListeningAsync().WaitAsync(TimeSpan.FromSeconds(30), Token);

        async Task<byte[]> ListenAsync(TcpClient client)
        {
            await client.ConnectAsync(b.Address.Host, b.Address.Port, Token);
            var said = new MemoryStream();
            await Record.ExceptionAsync(() => client.GetStream().CopyToAsync(said, Token));
            return said.ToArray();
        }
    }

    [Fact]
    public async Task Silent_connections_do_not_block_other_peers_permanently()
    {
        await using var b = await TestPeer.StartAsync(2, configure: static options =>
            options with
            {
                PendingHandshakesMax = 1,
                HandshakeTimeout = TimeSpan.FromMilliseconds(500),
            }
        );
        using var silent = new TcpClient();
        await silent.ConnectAsync(b.Address.Host, b.Address.Port, Token);

        await using var a = await TestPeer.StartAsync(1, configure: static options =>
            options with
            {
                ReconnectDelayMax = TimeSpan.FromMilliseconds(60),
            }
        );
        a.Introduce(b);
        await a.UntilConnectedAsync();
    }

    [Theory]
    [InlineData("damaged")]
    [InlineData("senseless")]
    [InlineData("unknown")]
    [InlineData("out of place")]
    public async Task A_peer_that_breaks_the_protocol_is_cut_off(string how)
    {
        await using var b = await TestPeer.StartAsync(2);
        using var client = await ShakeHandsAsync(b, "test");
        var frame = how switch
        {
            "damaged" => Frames.Write(static buffer => PeerFrameEncoder.WritePing(buffer, 1)),
            "senseless" => Frames.Wrap(FrameType.Messages, [9, 0, 0, 0]),
            "unknown" => Frames.Wrap((FrameType)99, []),
            _ => Frames.Write(PeerFrameEncoder.WriteGoAway),
        };
        if (how == "damaged")
            frame[^1] ^= 1;
        await client.GetStream().WriteAsync(frame, Token);

        await Record.ExceptionAsync(() => client.GetStream().CopyToAsync(Stream.Null, Token));

        Assert.Contains(
            "Protocol violation by peer[1]",
            Assert.Single(b.Logs.Of(LogLevel.Error)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_optional_frame_of_a_later_version_changes_nothing()
    {
        await using var b = await TestPeer.StartAsync(2);
        using var client = await ShakeHandsAsync(b, "test");
        await client.GetStream().WriteAsync(Frames.Wrap((FrameType)99, [1, 2, 3], FrameFlags.Optional), Token);
        await client
            .GetStream()
            .WriteAsync(
                Frames.Write(static buffer =>
                    PeerFrameEncoder.WriteNodeHeartbeat(buffer, new NodeHeartbeat(new QuiesceDigest(5, 6)))
                ),
                Token
            );

        await b.Pulse.UntilAsync(() => b.Heartbeats.Length == 1, "the heartbeat behind it");
        Assert.Equal(new QuiesceDigest(5, 6), b.Heartbeats[0].Digest);
    }

    [Fact]
    public async Task A_node_without_a_cluster_cannot_send_Raft_messages()
    {
        await using var b = await TestPeer.StartAsync(2);
        using var client = await ShakeHandsAsync(b, cluster: null);
        await client
            .GetStream()
            .WriteAsync(
                Frames.OfMessage(
                    Group,
                    new RaftMessage
                    {
                        Kind = RaftMessageKind.VoteRequest,
                        From = new NodeId(1),
                        To = b.Node,
                        FromReplica = Guid.Empty,
                        ToReplica = Guid.Empty,
                        Term = new Term(1),
                    }
                ),
                Token
            );

        await Record.ExceptionAsync(() => client.GetStream().CopyToAsync(Stream.Null, Token));

        Assert.Empty(b.Received);
        Assert.Single(b.Logs.Of(LogLevel.Error));
    }

    private static async Task<TcpClient> ShakeHandsAsync(TestPeer peer, string? cluster)
    {
        var client = new TcpClient();
        await client.ConnectAsync(peer.Address.Host, peer.Address.Port, Token);
        var identity = new HandshakeIdentity(new NodeId(1), Guid.NewGuid(), Guid.NewGuid(), cluster);
        var handshake = new PeerHandshake(identity, PeerVersionRange.Supported, peer.Options.SharedSecrets());
        var stream = client.GetStream();
        var input = System.IO.Pipelines.PipeReader.Create(
            stream,
            new System.IO.Pipelines.StreamPipeReaderOptions(leaveOpen: true)
        );
        await handshake.DialAsync(
            new HandshakeStream(input, new StreamOutput(stream, new Liveness())),
            peer.Node,
            PeerLane.Urgent,
            Token
        );
        return client;
    }
}
