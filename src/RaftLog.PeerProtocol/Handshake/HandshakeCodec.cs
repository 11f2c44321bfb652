using System.Buffers.Binary;
using System.Text;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.PeerProtocol.Handshake;

/// <summary>
/// Handshake messages (docs/internals/replication-protocol.md), little-endian, uuids big-endian:
/// <code>
///  0             8        10     12           16
///  +-------------+--------+------+------------+------
///  | "RAFTPEER"  | length | zero | CRC        | body      the CRC covers bytes 0-11 and the body
///  | 8 B         | u16    | u16  | u32        |           length counts the body, at most 640
///  +-------------+--------+------+------------+------
///  hello      1 u8 · versions min u16, max u16 · lane u8 · has secret u8 · identity · expected node i32 · nonce 32 B
///             · age i64 · history
///  challenge  2 u8 · version u16 · has secret u8 · identity · nonce 32 B · remembered age i64 · history
///  proof      3 u8 · HMAC 32 B, all zero without a secret
///  welcome    4 u8 · HMAC 32 B, all zero without a secret
///  refusal    5 u8 · code u8 · versions min u16, max u16 · text length u16 · text UTF-8
///  identity   node i32 · node uuid 16 B · incarnation 16 B · cluster id length u8 (0 for none) · cluster id UTF-8
///  history    origin 16 B · metadata term i32 · lineage length i64 · latest lineage id i64
/// </code>
/// Bytes after the last field are ignored, so later versions can add fields. "Age" is the data directory's generation,
/// omitted if it is 0 and no history follows.
/// </summary>
internal static class HandshakeCodec
{
    internal const int PrefixBytes = 16;
    internal const int BodyBytesMax = 640;
    internal const int NonceBytes = 32;
    internal const int ProofBytes = 32;

    internal const byte HelloType = 1;
    internal const byte ChallengeType = 2;
    internal const byte ProofType = 3;
    internal const byte WelcomeType = 4;
    internal const byte RejectionType = 5;

    private const int LengthOffset = 8;
    private const int CrcOffset = 12;
    private const int TextBytesMax = 400;

    internal static ReadOnlySpan<byte> Magic => "RAFTPEER"u8;

    internal static byte[] Encode(Hello hello)
    {
        var writer = new Writer(HelloType);
        writer.UInt16(hello.Versions.Min);
        writer.UInt16(hello.Versions.Max);
        writer.Byte((byte)hello.Lane);
        writer.Byte(hello.HasSecret ? (byte)1 : (byte)0);
        writer.Identity(hello.Self);
        writer.Int32(hello.Expected.Value);
        writer.Bytes(hello.Nonce);
        writer.Trailer(hello.Generation, hello.History);
        return writer.Finish();
    }

    internal static byte[] Encode(Challenge challenge)
    {
        var writer = new Writer(ChallengeType);
        writer.UInt16(challenge.Version);
        writer.Byte(challenge.HasSecret ? (byte)1 : (byte)0);
        writer.Identity(challenge.Self);
        writer.Bytes(challenge.Nonce);
        writer.Trailer(challenge.LastSeenGeneration, challenge.History);
        return writer.Finish();
    }

    internal static byte[] EncodeProofs(IEnumerable<byte[]> proofs) =>
        EncodeProof(ProofType, [.. proofs.SelectMany(static proof => proof)]);

    internal static byte[] EncodeWelcome(ReadOnlySpan<byte> proof) => EncodeProof(WelcomeType, proof);

    internal static byte[] Encode(HandshakeRejection rejection)
    {
        var text = Encoding.UTF8.GetBytes(rejection.Text).AsSpan();
        if (text.Length > TextBytesMax)
            text = text[..TextBytesMax];
        var writer = new Writer(RejectionType);
        writer.Byte((byte)rejection.Code);
        writer.UInt16(rejection.Versions.Min);
        writer.UInt16(rejection.Versions.Max);
        writer.UInt16((ushort)text.Length);
        writer.Bytes(text);
        return writer.Finish();
    }

    /// <summary>
    /// Validates the 16-byte prefix. Returns false if the magic is wrong or the length is out of range.
    /// </summary>
    internal static bool TryReadPrefix(ReadOnlySpan<byte> prefix, out int bodyBytes)
    {
        bodyBytes = BinaryPrimitives.ReadUInt16LittleEndian(prefix[LengthOffset..]);
        return prefix[..Magic.Length].SequenceEqual(Magic) && bodyBytes is > 0 and <= BodyBytesMax;
    }

    /// <summary>True if the checksum of a complete message matches.</summary>
    internal static bool IsIntact(ReadOnlySpan<byte> message) =>
        BinaryPrimitives.ReadUInt32LittleEndian(message[CrcOffset..])
        == Crc32C.Append(Crc32C.Compute(message[..CrcOffset]), message[PrefixBytes..]);

    /// <summary>Returns the type of a complete message.</summary>
    internal static byte TypeOf(ReadOnlySpan<byte> message) => message[PrefixBytes];

    internal static bool TryReadHello(ReadOnlySpan<byte> message, out Hello? hello)
    {
        hello = null;
        var reader = new Reader(message[(PrefixBytes + 1)..]);
        if (!reader.Versions(out var versions) || !reader.Byte(out var lane) || !reader.Byte(out var hasSecret))
            return false;
        if (
            !reader.Identity(out var self)
            || !reader.Int32(out var expected)
            || !reader.Bytes(NonceBytes, out var nonce)
        )
            return false;
        if ((PeerLane)lane is not (PeerLane.Urgent or PeerLane.Bulk) || hasSecret > 1)
            return false;
        hello = new Hello(
            versions,
            (PeerLane)lane,
            hasSecret == 1,
            self!,
            new NodeId(expected),
            nonce.ToArray(),
            reader.GenerationOrNone(),
            reader.HistoryOrNone()
        );
        return true;
    }

    internal static bool TryReadChallenge(ReadOnlySpan<byte> message, out Challenge? challenge)
    {
        challenge = null;
        var reader = new Reader(message[(PrefixBytes + 1)..]);
        if (!reader.UInt16(out var version) || !reader.Byte(out var hasSecret) || hasSecret > 1)
            return false;
        if (!reader.Identity(out var self) || !reader.Bytes(NonceBytes, out var nonce))
            return false;
        challenge = new Challenge(
            version,
            hasSecret == 1,
            self!,
            nonce.ToArray(),
            reader.GenerationOrNone(),
            reader.HistoryOrNone()
        );
        return true;
    }

    /// <summary>Returns the proofs in a proof or welcome message.</summary>
    internal static List<byte[]> ReadProofs(ReadOnlySpan<byte> message)
    {
        List<byte[]> proofs = [];
        for (var reader = new Reader(message[(PrefixBytes + 1)..]); reader.Bytes(ProofBytes, out var proof); )
            proofs.Add(proof.ToArray());
        return proofs;
    }

    internal static bool TryReadRejection(ReadOnlySpan<byte> message, out HandshakeRejection? rejection)
    {
        rejection = null;
        var reader = new Reader(message[(PrefixBytes + 1)..]);
        if (!reader.Byte(out var code) || !reader.UInt16(out var min) || !reader.UInt16(out var max))
            return false;
        if (!reader.UInt16(out var length) || !reader.Bytes(length, out var text))
            return false;
        rejection = new HandshakeRejection(
            (HandshakeRejectionCode)code,
            new PeerVersionRange(min, max),
            Encoding.UTF8.GetString(text)
        );
        return true;
    }

    private static byte[] EncodeProof(byte type, ReadOnlySpan<byte> proof)
    {
        var writer = new Writer(type);
        writer.Bytes(proof);
        return writer.Finish();
    }

    private readonly ref struct Writer
    {
        private readonly List<byte> _bytes = [];

        public Writer(byte type)
        {
            _bytes.AddRange(Magic);
            for (var i = Magic.Length; i < PrefixBytes; i++)
                _bytes.Add(0);
            _bytes.Add(type);
        }

        internal void Byte(byte value) => _bytes.Add(value);

        internal void UInt16(ushort value) => _bytes.AddRange([(byte)value, (byte)(value >> 8)]);

        internal void Int32(int value)
        {
            Span<byte> bytes = stackalloc byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
            _bytes.AddRange(bytes);
        }

        internal void Int64(long value)
        {
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
            _bytes.AddRange(bytes);
        }

        internal void Bytes(ReadOnlySpan<byte> value) => _bytes.AddRange(value);

        internal void Identity(HandshakeIdentity identity)
        {
            Int32(identity.Node.Value);
            Bytes(identity.NodeUuid.ToByteArray(bigEndian: true));
            Bytes(identity.Incarnation.ToByteArray(bigEndian: true));
            var cluster = Encoding.UTF8.GetBytes(identity.ClusterId ?? "");
            Invariant.Check(cluster.Length <= byte.MaxValue);
            Byte((byte)cluster.Length);
            Bytes(cluster);
        }

        /// <summary>Writes the optional fields.</summary>
        internal void Trailer(long generation, MetadataHistoryId? history)
        {
            if (generation != 0 || history is not null)
                Int64(generation);
            if (history is not { } position)
                return;
            Bytes(position.Origin.ToByteArray(bigEndian: true));
            Int32(position.MetadataTerm.Value);
            Int64(position.Length);
            Int64(position.Latest);
        }

        internal byte[] Finish()
        {
            var message = _bytes.ToArray();
            Invariant.Check(message.Length - PrefixBytes <= BodyBytesMax);
            BinaryPrimitives.WriteUInt16LittleEndian(
                message.AsSpan(LengthOffset),
                (ushort)(message.Length - PrefixBytes)
            );
            var crc = Crc32C.Append(Crc32C.Compute(message.AsSpan(0, CrcOffset)), message.AsSpan(PrefixBytes));
            BinaryPrimitives.WriteUInt32LittleEndian(message.AsSpan(CrcOffset), crc);
            return message;
        }
    }

    private ref struct Reader(ReadOnlySpan<byte> rest)
    {
        private ReadOnlySpan<byte> _rest = rest;

        internal bool Bytes(int length, out ReadOnlySpan<byte> bytes)
        {
            bytes = default;
            if (_rest.Length < length)
                return false;
            bytes = _rest[..length];
            _rest = _rest[length..];
            return true;
        }

        internal bool Byte(out byte value)
        {
            var isThere = Bytes(1, out var bytes);
            value = isThere ? bytes[0] : (byte)0;
            return isThere;
        }

        internal bool UInt16(out ushort value)
        {
            var isThere = Bytes(sizeof(ushort), out var bytes);
            value = isThere ? BinaryPrimitives.ReadUInt16LittleEndian(bytes) : (ushort)0;
            return isThere;
        }

        internal bool Int32(out int value)
        {
            var isThere = Bytes(sizeof(int), out var bytes);
            value = isThere ? BinaryPrimitives.ReadInt32LittleEndian(bytes) : 0;
            return isThere;
        }

        internal bool Int64(out long value)
        {
            var isThere = Bytes(sizeof(long), out var bytes);
            value = isThere ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;
            return isThere;
        }

        /// <summary>Reads the trailing directory generation. Returns 0 if it is absent.</summary>
        internal long GenerationOrNone() => Int64(out var generation) ? Math.Max(0, generation) : 0;

        /// <summary>Reads the trailing history. Returns null if it is absent.</summary>
        internal MetadataHistoryId? HistoryOrNone() =>
            Bytes(16, out var origin) && Int32(out var term) && Int64(out var length) && Int64(out var latest)
                ? new MetadataHistoryId(new Guid(origin, bigEndian: true), new Term(term), Math.Max(0, length), latest)
                : null;

        internal bool Versions(out PeerVersionRange versions)
        {
            versions = default;
            if (!UInt16(out var min) || !UInt16(out var max) || min < 1 || max < min)
                return false;
            versions = new PeerVersionRange(min, max);
            return true;
        }

        internal bool Identity(out HandshakeIdentity? identity)
        {
            identity = null;
            if (!Int32(out var node) || node < 0 || !Bytes(16, out var uuid) || !Bytes(16, out var incarnation))
                return false;
            if (!Byte(out var length) || !Bytes(length, out var cluster))
                return false;
            identity = new HandshakeIdentity(
                new NodeId(node),
                new Guid(uuid, bigEndian: true),
                new Guid(incarnation, bigEndian: true),
                length == 0 ? null : Encoding.UTF8.GetString(cluster)
            );
            return true;
        }
    }
}
