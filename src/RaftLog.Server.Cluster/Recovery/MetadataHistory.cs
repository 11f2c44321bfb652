using System.Buffers.Binary;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Recovery;

/// <summary>The request and the response of <see cref="PeerCallKind.CompareMetadataHistory"/>.</summary>
/// <remarks>
/// Bytes: term int32, big-endian · has controller int8 · optionally the sender's registration, as in
/// <see cref="RegisteredBrokersCodec"/>.
/// </remarks>
/// <param name="Term">The highest metadata term that the sender knows of.</param>
/// <param name="HasController">True when the sender is, or is connected to, the controller of that term.</param>
/// <param name="Sender">
/// The sender's registration, included after a recovery. It supplies the sender's address, because a broker that has
/// given up its metadata knows only the addresses of the seeds.
/// </param>
internal sealed record MetadataHistory(Term Term, bool HasController, BrokerImage? Sender)
{
    private const int FixedLength = 5;

    internal ReadOnlyMemory<byte> Encode()
    {
        var sender = Sender is null ? default : RegisteredBrokersCodec.Encode([Sender]);
        var bytes = new byte[FixedLength + sender.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, Term.Value);
        bytes[4] = HasController ? (byte)1 : (byte)0;
        sender.CopyTo(bytes.AsMemory(FixedLength));
        return bytes;
    }

    /// <exception cref="MalformedMessageException">The message is too short.</exception>
    /// <exception cref="MetadataFormatException">The registration is malformed.</exception>
    internal static MetadataHistory Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < FixedLength)
            throw new MalformedMessageException(
                $"A metadata history has at least {FixedLength} bytes, not {bytes.Length}."
            );
        var sender =
            bytes.Length > FixedLength
                ? RegisteredBrokersCodec.Decode(bytes[FixedLength..].ToArray()).FirstOrDefault()
                : null;
        return new MetadataHistory(
            new Term(BinaryPrimitives.ReadInt32BigEndian(bytes.Span)),
            bytes.Span[4] != 0,
            sender
        );
    }
}
