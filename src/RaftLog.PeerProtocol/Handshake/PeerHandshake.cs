using System.Globalization;
using System.Security.Cryptography;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Handshake;

/// <summary>The outcome of a successful handshake.</summary>
/// <param name="Peer">The peer's identity.</param>
/// <param name="Lane">The lane that the connection serves.</param>
/// <param name="Version">The negotiated protocol version.</param>
/// <param name="IsCallsOnly">
/// True if only RPCs are allowed: one side has not joined a cluster, or the dialler's directory was rolled back.
/// </param>
/// <param name="IsBeforeCluster">
/// True if this node had not joined a cluster. The connection must be replaced once the node joins.
/// </param>
/// <param name="RememberedAge">
/// If the dialler's data directory was rolled back, the generation that the acceptor has recorded for it; otherwise 0.
/// </param>
internal sealed record HandshakeResult(
    PeerIdentity Peer,
    PeerLane Lane,
    ushort Version,
    bool IsCallsOnly,
    bool IsBeforeCluster,
    long RememberedAge = 0
)
{
    /// <summary>The shared secret that both sides have proved; null for none.</summary>
    internal byte[]? Secret { get; init; }
}

/// <summary>
/// Runs the handshake: hello, challenge, proof, welcome. Either side may reject it, with a reason that names the fix.
/// Only these size-limited messages are read before the peer is authenticated.
/// </summary>
/// <param name="self">This node's current identity.</param>
/// <param name="versions">The protocol versions that this node supports.</param>
/// <param name="secrets">The valid shared secrets, the newest first; empty for none.</param>
/// <param name="generations">Detects rolled-back data directories; null disables the detection.</param>
/// <param name="history">Rejects peers of another history; null disables the check.</param>
internal sealed class PeerHandshake(
    HandshakeIdentity self,
    PeerVersionRange versions,
    IReadOnlyList<byte[]> secrets,
    IDirectoryGenerations? generations = null,
    IHistoryCheck? history = null
)
{
    private bool HasSecret => secrets.Count > 0;

    /// <summary>The keys to prove. Without a secret there is one null key, whose proof is zeros.</summary>
    private IReadOnlyList<byte[]?> Keys => HasSecret ? secrets : (IReadOnlyList<byte[]?>)[null];

    /// <summary>Runs the dialler's side of the handshake.</summary>
    /// <exception cref="HandshakeRejectedException">Either side rejected the handshake.</exception>
    internal async Task<HandshakeResult> DialAsync(
        HandshakeStream stream,
        NodeId expected,
        PeerLane lane,
        CancellationToken cancellationToken
    )
    {
        var generation = generations?.LocalGeneration ?? 0;
        var hello = HandshakeCodec.Encode(
            new Hello(versions, lane, HasSecret, self, expected, NewNonce(), generation, history?.Position)
        );
        await stream.WriteAsync(hello, cancellationToken);
        var challengeBytes = await ReadChallengeAsync(stream, expected, cancellationToken);
        if (!HandshakeCodec.TryReadChallenge(challengeBytes, out var challenge))
            throw Malformed();
        Validate(challenge!, expected);
        if (CheckHistory(challenge!.Self, challenge.History) is { } mismatch)
        {
            // Only the side with the longer lineage can see a divergence, so the acceptor needs the reason.
            await RejectAsync(stream, mismatch, cancellationToken);
            throw mismatch;
        }

        await stream.WriteAsync(HandshakeCodec.EncodeProofs(Keys.Select(ProofOf)), cancellationToken);
        var secret = FindProved(await stream.ReadAsync(HandshakeCodec.WelcomeType, cancellationToken), key =>
            SecretProof.OfAcceptor(key, hello, challengeBytes, ProofOf(key))
        );
        return Result(challenge.Self, lane, challenge.Version, generation, challenge.LastSeenGeneration) with
        {
            Secret = secret,
        };

        byte[] ProofOf(byte[]? key) => SecretProof.OfDialler(key, hello, challengeBytes);
    }

    /// <summary>Runs the acceptor's side of the handshake. A rejection is reported to the dialler.</summary>
    /// <exception cref="HandshakeRejectedException">Either side rejected the handshake.</exception>
    internal async Task<HandshakeResult> AcceptAsync(HandshakeStream stream, CancellationToken cancellationToken)
    {
        try
        {
            var helloBytes = await stream.ReadAsync(HandshakeCodec.HelloType, cancellationToken);
            if (!HandshakeCodec.TryReadHello(helloBytes, out var hello))
                throw Malformed();
            var version = Validate(hello!);
            var peer = hello!.Self.ToPeerIdentity();
            var lastSeen = hello.Generation == 0 ? 0 : generations?.HighestBefore(peer) ?? 0;
            var challenge = HandshakeCodec.Encode(
                new Challenge(version, HasSecret, self, NewNonce(), lastSeen, history?.Position)
            );
            await stream.WriteAsync(challenge, cancellationToken);
            var secret = FindProved(await stream.ReadAsync(HandshakeCodec.ProofType, cancellationToken), key =>
                SecretProof.OfDialler(key, helloBytes, challenge)
            );
            if (CheckHistory(hello.Self, hello.History) is { } mismatch)
                throw mismatch;

            // Persist the peer's directory generation before accepting any Raft message from this run of the peer, so
            // that a later rollback of the peer's directory is detected.
            if (generations is not null && hello.Generation > lastSeen)
                await generations.RecordPeerGenerationAsync(peer, hello.Generation);
            var proof = SecretProof.OfDialler(secret, helloBytes, challenge);
            var own = SecretProof.OfAcceptor(secret, helloBytes, challenge, proof);
            await stream.WriteAsync(HandshakeCodec.EncodeWelcome(own), cancellationToken);
            return Result(hello.Self, hello.Lane, version, hello.Generation, lastSeen) with { Secret = secret };
        }
        catch (HandshakeRejectedException rejected) when (!rejected.IsFromPeer)
        {
            await RejectAsync(stream, rejected, cancellationToken);
            throw;
        }
    }

    /// <summary>Sends the rejection to the peer. The caller then closes the connection.</summary>
    internal async Task RejectAsync(
        HandshakeStream stream,
        HandshakeRejectedException rejected,
        CancellationToken cancellationToken
    ) =>
        await stream.WriteAsync(
            HandshakeCodec.Encode(new HandshakeRejection(rejected.Code, versions, rejected.Message)),
            cancellationToken
        );

    private async Task<byte[]> ReadChallengeAsync(
        HandshakeStream stream,
        NodeId peer,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await stream.ReadAsync(HandshakeCodec.ChallengeType, cancellationToken);
        }
        catch (HandshakeRejectedException e) when (e.PeerVersions is { } offered && offered.Max < versions.Min)
        {
            // The older release cannot know the step that the operator has to take.
            throw new HandshakeRejectedException(HandshakeRejectionCode.Version, NoCommonVersion(peer, offered))
            {
                PeerVersions = offered,
                IsPeerTooOld = true,
            };
        }
    }

    private string NoCommonVersion(NodeId peer, PeerVersionRange offered)
    {
        (NodeId Node, PeerVersionRange Versions) own = (self.Node, versions),
            other = (peer, offered);
        var (older, newer) = offered.Max < versions.Min ? (other, own) : (own, other);
        return Text(
            $"the release of node {older.Node} is too old for a rolling upgrade (peer protocol versions {older.Versions}, against {newer.Versions}): stop every broker that runs it, and then start them with the release of node {newer.Node}"
        );
    }

    private HandshakeResult Result(
        HandshakeIdentity peer,
        PeerLane lane,
        ushort version,
        long generation,
        long lastSeen
    )
    {
        var wasRolledBack = lastSeen > 0 && lastSeen >= generation;
        return new HandshakeResult(
            peer.ToPeerIdentity(),
            lane,
            version,
            wasRolledBack || peer.ClusterId is null || self.ClusterId is null,
            self.ClusterId is null,
            wasRolledBack ? lastSeen : 0
        );
    }

    private ushort Validate(Hello hello)
    {
        var version = versions.Negotiate(hello.Versions);
        if (version == 0)
            throw new HandshakeRejectedException(
                HandshakeRejectionCode.Version,
                NoCommonVersion(hello.Self.Node, hello.Versions)
            );
        ValidateIdentity(hello.Self);
        if (hello.Expected != self.Node)
        {
            throw new HandshakeRejectedException(
                HandshakeRejectionCode.WrongNode,
                Text(
                    $"this address belongs to node {self.Node}, not node {hello.Expected}: correct the addresses of the brokers"
                )
            );
        }

        ValidateSecret(hello.HasSecret, hello.Self.Node);
        return version;
    }

    private void Validate(Challenge challenge, NodeId expected)
    {
        if (challenge.Version < versions.Min || challenge.Version > versions.Max)
            throw Malformed();
        ValidateIdentity(challenge.Self);
        if (challenge.Self.Node != expected)
        {
            throw new HandshakeRejectedException(
                HandshakeRejectionCode.WrongNode,
                Text(
                    $"expected node {expected} at this address, but found node {challenge.Self.Node}: correct the addresses of the brokers"
                )
            );
        }

        ValidateSecret(challenge.HasSecret, challenge.Self.Node);
    }

    private void ValidateIdentity(HandshakeIdentity peer)
    {
        if (peer.Node == self.Node || peer.NodeUuid == self.NodeUuid)
        {
            throw new HandshakeRejectedException(
                HandshakeRejectionCode.Self,
                peer.Incarnation == self.Incarnation
                    ? Text($"node {self.Node} connected to itself: correct the addresses of the brokers")
                    : Text(
                        $"both brokers claim to be node {self.Node}: give every broker a unique node.id and its own data directory"
                    )
            );
        }

        if (
            peer.ClusterId is not null
            && self.ClusterId is not null
            && !string.Equals(peer.ClusterId, self.ClusterId, StringComparison.Ordinal)
        )
        {
            throw new HandshakeRejectedException(
                HandshakeRejectionCode.Cluster,
                Text(
                    $"node {self.Node} belongs to cluster {self.ClusterId} and node {peer.Node} to cluster {peer.ClusterId}: correct the addresses, or give one of them an empty data directory"
                )
            );
        }
    }

    private HandshakeRejectedException? CheckHistory(HandshakeIdentity peer, MetadataHistoryId? position) =>
        peer.ClusterId is null || history is null ? null
        : position is null ? Malformed()
        : history.Check(peer.Node, position.Value) is { } reason ? new(HandshakeRejectionCode.History, reason)
        : null;

    private void ValidateSecret(bool hasSecret, NodeId peer)
    {
        if (hasSecret == HasSecret)
            return;
        throw new HandshakeRejectedException(
            HandshakeRejectionCode.Secret,
            Text(
                $"node {(hasSecret ? self.Node : peer)} has no shared secret and node {(hasSecret ? peer : self.Node)} has one: configure the same secret on every broker"
            )
        );
    }

    /// <summary>Returns the newest secret whose proof the message contains.</summary>
    private byte[]? FindProved(byte[] message, Func<byte[]?, byte[]> proofOf)
    {
        foreach (var key in Keys)
        {
            var expected = proofOf(key);
            if (HandshakeCodec.ReadProofs(message).Any(given => SecretProof.AreEqual(given, expected)))
                return key;
        }

        throw new HandshakeRejectedException(
            HandshakeRejectionCode.Secret,
            "the shared secrets of the two brokers differ: configure the same secret on every broker"
        );
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static HandshakeRejectedException Malformed() =>
        new(HandshakeRejectionCode.Malformed, "a handshake message is malformed");

    private static byte[] NewNonce() => RandomNumberGenerator.GetBytes(HandshakeCodec.NonceBytes);
}
