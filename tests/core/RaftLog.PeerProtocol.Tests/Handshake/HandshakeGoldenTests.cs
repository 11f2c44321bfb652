using System.Text;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Tests.Wire;

namespace RaftLog.PeerProtocol.Tests.Handshake;

/// <summary>The handshake's bytes and proofs are those of docs/internals/replication-protocol.md.</summary>
public class HandshakeGoldenTests
{
    private static readonly byte[] Secret = Encoding.ASCII.GetBytes("0123456789abcdef");
    private static readonly Guid IncarnationI = new(
        Convert.FromHexString("0102030405060708090a0b0c0d0e0f10"),
        bigEndian: true
    );
    private static readonly Guid IncarnationJ = new(
        Convert.FromHexString("1112131415161718191a1b1c1d1e1f20"),
        bigEndian: true
    );

    public static TheoryData<string> Goldens =>
        [Golden.Hello, Golden.Challenge, Golden.Proof, Golden.Welcome, Golden.Refusal];

    private static Hello Hello =>
        new(
            new PeerVersionRange(1, 3),
            PeerLane.Bulk,
            true,
            new HandshakeIdentity(Frames.From, Frames.ReplicaA, IncarnationI, "c1"),
            Frames.To,
            [.. Enumerable.Range(0, 32).Select(static i => (byte)i)]
        );

    private static Challenge Challenge =>
        new(
            1,
            true,
            new HandshakeIdentity(Frames.To, Frames.ReplicaB, IncarnationJ, null),
            [.. Enumerable.Range(32, 32).Select(static i => (byte)i)]
        );

    [Fact]
    public void Messages_are_written_and_read_as_documented()
    {
        Assert.Equal(Golden.Hello, Convert.ToHexStringLower(HandshakeCodec.Encode(Hello)));
        Assert.True(HandshakeCodec.TryReadHello(Convert.FromHexString(Golden.Hello), out var hello));
        Assert.Equal(Hello with { Nonce = [] }, hello! with { Nonce = [] });
        Assert.Equal(Hello.Nonce, hello.Nonce);

        Assert.Equal(Golden.Challenge, Convert.ToHexStringLower(HandshakeCodec.Encode(Challenge)));
        Assert.True(HandshakeCodec.TryReadChallenge(Convert.FromHexString(Golden.Challenge), out var challenge));
        Assert.Equal(Challenge with { Nonce = [] }, challenge! with { Nonce = [] });
        Assert.Equal(Challenge.Nonce, challenge.Nonce);

        var rejection = new HandshakeRejection(
            HandshakeRejectionCode.Cluster,
            new PeerVersionRange(1, 1),
            "another cluster"
        );
        Assert.Equal(Golden.Refusal, Convert.ToHexStringLower(HandshakeCodec.Encode(rejection)));
        Assert.True(HandshakeCodec.TryReadRejection(Convert.FromHexString(Golden.Refusal), out var read));
        Assert.Equal(rejection, read);
    }

    [Fact]
    public void The_generation_is_an_optional_trailing_field()
    {
        var hello = HandshakeCodec.Encode(Hello with { Generation = 0x0102030405060708 });
        var challenge = HandshakeCodec.Encode(Challenge with { LastSeenGeneration = 258 });

        Assert.Equal(
            Golden.Hello[(2 * HandshakeCodec.PrefixBytes)..] + "0807060504030201",
            Convert.ToHexStringLower(hello)[(2 * HandshakeCodec.PrefixBytes)..]
        );
        Assert.EndsWith("0201000000000000", Convert.ToHexStringLower(challenge), StringComparison.Ordinal);
        Assert.True(HandshakeCodec.TryReadHello(hello, out var said));
        Assert.True(HandshakeCodec.TryReadChallenge(challenge, out var answered));
        Assert.Equal((0x0102030405060708, 258), (said!.Generation, answered!.LastSeenGeneration));
    }

    [Fact]
    public void The_history_follows_the_generation_even_if_that_is_zero()
    {
        var position = new MetadataHistoryId(IncarnationJ, new Term(3), Length: 258, Latest: -2);
        var hello = HandshakeCodec.Encode(Hello with { History = position });
        var challenge = HandshakeCodec.Encode(Challenge with { History = position });

        const string Trailer =
            "0000000000000000" + "1112131415161718191a1b1c1d1e1f20" + "030000000201000000000000feffffffffffffff";
        Assert.Equal(
            Golden.Hello[(2 * HandshakeCodec.PrefixBytes)..] + Trailer,
            Convert.ToHexStringLower(hello)[(2 * HandshakeCodec.PrefixBytes)..]
        );
        Assert.True(HandshakeCodec.TryReadHello(hello, out var sent));
        Assert.True(HandshakeCodec.TryReadChallenge(challenge, out var response));
        Assert.Equal(position, sent!.History);
        Assert.Equal(position, response!.History);
    }

    [Fact]
    public void Proofs_cover_the_handshake_transcript_and_differ_by_role()
    {
        var hello = Convert.FromHexString(Golden.Hello);
        var challenge = Convert.FromHexString(Golden.Challenge);
        var proof = SecretProof.OfDialler(Secret, hello, challenge);

        Assert.Equal(Golden.Proof, Convert.ToHexStringLower(HandshakeCodec.EncodeProofs([proof])));
        Assert.Equal(
            Golden.Welcome,
            Convert.ToHexStringLower(
                HandshakeCodec.EncodeWelcome(SecretProof.OfAcceptor(Secret, hello, challenge, proof))
            )
        );
    }

    [Theory]
    [MemberData(nameof(Goldens))]
    public void Every_flipped_bit_is_noticed(string golden)
    {
        var message = Convert.FromHexString(golden);
        for (var bit = 0; bit < 8 * message.Length; bit++)
        {
            message[bit / 8] ^= (byte)(1 << (bit % 8));
            var isTaken =
                HandshakeCodec.TryReadPrefix(message, out var length)
                && length == message.Length - HandshakeCodec.PrefixBytes
                && HandshakeCodec.IsIntact(message);
            Assert.False(isTaken);
            message[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [Theory]
    [MemberData(nameof(Goldens))]
    public void Every_truncation_is_refused(string golden)
    {
        var message = Convert.FromHexString(golden);
        for (var length = HandshakeCodec.PrefixBytes + 1; length < message.Length; length++)
        {
            var cut = message.AsSpan(0, length);
            var isTaken = HandshakeCodec.TypeOf(message) switch
            {
                HandshakeCodec.HelloType => HandshakeCodec.TryReadHello(cut, out _),
                HandshakeCodec.ChallengeType => HandshakeCodec.TryReadChallenge(cut, out _),
                HandshakeCodec.RejectionType => HandshakeCodec.TryReadRejection(cut, out _),
                _ => HandshakeCodec.ReadProofs(cut).Count > 0,
            };
            Assert.False(isTaken);
        }
    }
}
