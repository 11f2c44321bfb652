using System.IO.Pipelines;
using System.Text;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Handshake;

namespace RaftLog.PeerProtocol.Tests.Handshake;

/// <summary>Compatible and incompatible peers, and the reported rejection reasons.</summary>
public class HandshakeMatrixTests
{
    private static readonly byte[] Secret = Encoding.ASCII.GetBytes("0123456789abcdef");
    private static readonly byte[] OtherSecret = Encoding.ASCII.GetBytes("0123456789abcdeg");

    /// <summary>
    /// Columns: the mismatch, the error code on both ends, the side that detects it first, and part of the advice.
    /// </summary>
    public static TheoryData<string, int, bool, string> Misfits =>
        new()
        {
            { "other cluster", (int)HandshakeRejectionCode.Cluster, true, "correct the addresses" },
            { "history seen by the acceptor", (int)HandshakeRejectionCode.History, true, "node 1 has length 1" },
            { "history seen by the dialler", (int)HandshakeRejectionCode.History, false, "node 2 has length 1" },
            { "dialler without history", (int)HandshakeRejectionCode.Malformed, true, "malformed" },
            { "acceptor without history", (int)HandshakeRejectionCode.Malformed, false, "malformed" },
            { "older dialler", (int)HandshakeRejectionCode.Version, true, "upgrade" },
            { "older acceptor", (int)HandshakeRejectionCode.Version, true, "upgrade" },
            { "other secret", (int)HandshakeRejectionCode.Secret, true, "configure the same" },
            { "dialler without secret", (int)HandshakeRejectionCode.Secret, true, "configure the same" },
            { "acceptor without secret", (int)HandshakeRejectionCode.Secret, true, "configure the same" },
            { "other node expected", (int)HandshakeRejectionCode.WrongNode, true, "correct the addresses" },
            { "itself", (int)HandshakeRejectionCode.Self, true, "connected to itself" },
            { "same node id", (int)HandshakeRejectionCode.Self, true, "node.id" },
            { "same data directory", (int)HandshakeRejectionCode.Self, true, "data directory" },
        };

    [Theory]
    [MemberData(nameof(Misfits))]
    public async Task Incompatible_peers_are_rejected_and_both_ends_get_the_reason(
        string misfit,
        int code,
        bool acceptorRefuses,
        string advice
    )
    {
        var (dialler, acceptor, expected) = Pair(misfit);

        var (dialled, accepted) = await RunAsync(dialler, acceptor, expected);

        var atDialler = Assert.IsType<HandshakeRejectedException>(dialled);
        var atAcceptor = Assert.IsType<HandshakeRejectedException>(accepted);
        Assert.Equal((HandshakeRejectionCode)code, atDialler.Code);
        Assert.Equal((HandshakeRejectionCode)code, atAcceptor.Code);
        Assert.Equal(acceptorRefuses, atDialler.IsFromPeer);
        Assert.Contains(advice, atDialler.Message, StringComparison.Ordinal);
        Assert.Equal(atDialler.Message, atAcceptor.Message);
    }

    [Theory]
    [InlineData("c1", "c1", false)]
    [InlineData(null, "c1", true)]
    [InlineData("c1", null, true)]
    [InlineData(null, null, true)]
    public async Task Nodes_of_one_cluster_exchange_everything_and_nodes_without_one_only_requests(
        string? a,
        string? b,
        bool callsOnly
    )
    {
        var (dialled, accepted) = await RunAsync(New(Identity(1, a)), New(Identity(2, b)), 2);

        var atDialler = Assert.IsType<HandshakeResult>(dialled);
        var atAcceptor = Assert.IsType<HandshakeResult>(accepted);
        Assert.Equal(callsOnly, atDialler.IsCallsOnly);
        Assert.Equal(callsOnly, atAcceptor.IsCallsOnly);
        Assert.Equal(Identity(2, b).ToPeerIdentity(), atDialler.Peer);
        Assert.Equal(Identity(1, a).ToPeerIdentity(), atAcceptor.Peer);
        Assert.Equal(PeerLane.Bulk, atAcceptor.Lane);
    }

    [Fact]
    public async Task A_node_without_a_cluster_needs_no_history_in_either_direction()
    {
        var (member, empty) = (WithHistory(Identity(1, "c"), 1), New(Identity(2, null)));

        Assert.IsType<HandshakeResult>((await RunAsync(member, empty, 2)).Dialled);
        Assert.IsType<HandshakeResult>((await RunAsync(empty, member, 1)).Dialled);
    }

    [Theory]
    [InlineData(1, 1, 1, 3, 1)]
    [InlineData(1, 3, 2, 5, 3)]
    [InlineData(2, 4, 1, 4, 4)]
    public async Task The_highest_common_version_is_negotiated(int minA, int maxA, int minB, int maxB, int spoken)
    {
        var dialler = New(Identity(1, "c"), new PeerVersionRange((ushort)minA, (ushort)maxA));
        var acceptor = New(Identity(2, "c"), new PeerVersionRange((ushort)minB, (ushort)maxB));

        var (dialled, accepted) = await RunAsync(dialler, acceptor, 2);

        Assert.Equal(spoken, Assert.IsType<HandshakeResult>(dialled).Version);
        Assert.Equal(spoken, Assert.IsType<HandshakeResult>(accepted).Version);
    }

    [Fact]
    public async Task Without_secrets_the_handshake_succeeds_without_proofs()
    {
        var (dialled, accepted) = await RunAsync(
            New(Identity(1, "c"), secret: null),
            New(Identity(2, "c"), secret: null),
            2
        );

        Assert.IsType<HandshakeResult>(dialled);
        Assert.IsType<HandshakeResult>(accepted);
    }

    [Fact]
    public async Task A_reflected_proof_is_rejected()
    {
        var (toAcceptor, toDialler) = (new Pipe(), new Pipe());
        var dialling = CatchAsync(
            New(Identity(1, "c"))
                .DialAsync(Stream(toDialler.Reader, toAcceptor.Writer), new NodeId(2), PeerLane.Urgent, Token)
        );
        var mirror = Stream(toAcceptor.Reader, toDialler.Writer);

        // This peer has no secret: it claims to be node 2 and reflects the dialler's proof.
        await mirror.ReadAsync(HandshakeCodec.HelloType, Token);
        await mirror.WriteAsync(HandshakeCodec.Encode(new Challenge(1, true, Identity(2, "c"), new byte[32])), Token);
        var proof = Assert.Single(HandshakeCodec.ReadProofs(await mirror.ReadAsync(HandshakeCodec.ProofType, Token)));
        await mirror.WriteAsync(HandshakeCodec.EncodeWelcome(proof), Token);

        var rejected = Assert.IsType<HandshakeRejectedException>(await dialling);
        Assert.Equal(HandshakeRejectionCode.Secret, rejected.Code);
        Assert.False(rejected.IsFromPeer);
    }

    [Fact]
    public async Task A_recorded_proof_is_of_no_use_for_another_nonce()
    {
        var hello = HandshakeCodec.Encode(
            new Hello(new PeerVersionRange(1, 1), PeerLane.Urgent, true, Identity(1, "c"), new NodeId(2), new byte[32])
        );
        byte[]? recorded = null;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var (toAcceptor, toDialler) = (new Pipe(), new Pipe());
            var accepting = CatchAsync(
                New(Identity(2, "c")).AcceptAsync(Stream(toAcceptor.Reader, toDialler.Writer), Token)
            );
            var dialler = Stream(toDialler.Reader, toAcceptor.Writer);
            await dialler.WriteAsync(hello, Token);
            var challenge = await dialler.ReadAsync(HandshakeCodec.ChallengeType, Token);
            recorded ??= SecretProof.OfDialler(Secret, hello, challenge);
            await dialler.WriteAsync(HandshakeCodec.EncodeProofs([recorded]), Token);

            if (attempt == 0)
                Assert.IsType<HandshakeResult>(await accepting);
            else
                Assert.Equal(
                    HandshakeRejectionCode.Secret,
                    Assert.IsType<HandshakeRejectedException>(await accepting).Code
                );
        }
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "HTTP")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003", "TLS")]
    [InlineData("RAFTPEERxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "peer protocol")]
    [InlineData("x", "peer protocol")]
    public async Task Foreign_protocols_are_recognised_by_their_first_bytes(string bytes, string named)
    {
        var (toAcceptor, toDialler) = (new Pipe(), new Pipe());
        var accepting = CatchAsync(
            New(Identity(2, "c")).AcceptAsync(Stream(toAcceptor.Reader, toDialler.Writer), Token)
        );
        await toAcceptor.Writer.WriteAsync(Encoding.Latin1.GetBytes(bytes), Token);

        var rejected = Assert.IsType<HandshakeRejectedException>(await accepting);
        Assert.Equal(HandshakeRejectionCode.Malformed, rejected.Code);
        Assert.Contains(named, rejected.Message, StringComparison.Ordinal);
        Assert.False((await toDialler.Reader.ReadAsync(Token)).Buffer.IsEmpty);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static (PeerHandshake Dialler, PeerHandshake Acceptor, int Expected) Pair(string misfit)
    {
        var one = Identity(1, "c1");
        var two = Identity(2, "c1");
        return misfit switch
        {
            "other cluster" => (New(one), New(two with { ClusterId = "c2" }), 2),
            "history seen by the acceptor" => (WithHistory(one, 1), WithHistory(two, 2), 2),
            "history seen by the dialler" => (WithHistory(one, 2), WithHistory(two, 1), 2),
            "dialler without history" => (New(one), WithHistory(two, 1), 2),
            "acceptor without history" => (WithHistory(one, 1), New(two), 2),
            "older dialler" => (New(one, new PeerVersionRange(1, 2)), New(two, new PeerVersionRange(3, 4)), 2),
            "older acceptor" => (New(one, new PeerVersionRange(3, 4)), New(two, new PeerVersionRange(1, 2)), 2),
            "other secret" => (New(one), New(two, secret: OtherSecret), 2),
            "dialler without secret" => (New(one, secret: null), New(two), 2),
            "acceptor without secret" => (New(one), New(two, secret: null), 2),
            "other node expected" => (New(one), New(two), 3),
            "itself" => (New(one), New(one), 1),
            "same node id" => (New(one), New(two with { Node = one.Node }), 1),
            _ => (New(one), New(two with { NodeUuid = one.NodeUuid }), 2),
        };
    }

    private static HandshakeIdentity Identity(int node, string? cluster) =>
        new(new NodeId(node), new Guid(node, 0, 0, new byte[8]), new Guid(node, 1, 0, new byte[8]), cluster);

    private static PeerHandshake New(HandshakeIdentity self, PeerVersionRange? versions = null) =>
        New(self, versions ?? new PeerVersionRange(1, 1), Secret);

    private static PeerHandshake New(HandshakeIdentity self, byte[]? secret) =>
        New(self, new PeerVersionRange(1, 1), secret);

    private static PeerHandshake New(HandshakeIdentity self, PeerVersionRange versions, byte[]? secret) =>
        new(self, versions, secret is null ? [] : [secret]);

    private static PeerHandshake WithHistory(HandshakeIdentity self, long length) =>
        new(self, new PeerVersionRange(1, 1), [Secret], history: new RejectsShorter(length));

    private static HandshakeStream Stream(PipeReader input, PipeWriter output) =>
        new(input, new StreamOutput(output.AsStream(), new Liveness()));

    private static async Task<(object Dialled, object Accepted)> RunAsync(
        PeerHandshake dialler,
        PeerHandshake acceptor,
        int expected
    )
    {
        var (toAcceptor, toDialler) = (new Pipe(), new Pipe());
        var dialling = CatchAsync(
            dialler.DialAsync(Stream(toDialler.Reader, toAcceptor.Writer), new NodeId(expected), PeerLane.Bulk, Token)
        );
        var accepting = CatchAsync(acceptor.AcceptAsync(Stream(toAcceptor.Reader, toDialler.Writer), Token));
        return (await dialling, await accepting);
    }

    private static async Task<object> CatchAsync(Task<HandshakeResult> handshake)
    {
        try
        {
            return await handshake;
        }
        catch (HandshakeRejectedException rejected)
        {
            return rejected;
        }
    }

    private sealed class RejectsShorter(long length) : IHistoryCheck
    {
        public MetadataHistoryId Position => new(Guid.Empty, Term.Zero, length, Latest: 0);

        public string? Check(NodeId peer, MetadataHistoryId position) =>
            position.Length < length ? $"node {peer} has length {position.Length}" : null;
    }
}
