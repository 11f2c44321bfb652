using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// What consumers of the classic protocol say to each other through the coordinator: subscriptions and assignments behind a version. To the
/// protocol itself these are opaque bytes; a coordinator that assigns, or keeps offsets of what is read, looks into them.
/// </summary>
public static class EmbeddedConsumerProtocol
{
    /// <summary>The protocol type of consumers.</summary>
    public const string ProtocolType = "consumer";

    /// <summary>The limit of a request does not cover these messages, which it carries as bytes. A larger message is treated as unreadable.</summary>
    private const int ElementsMax = 250_000;

    /// <summary>The topics of all members; null when one of them cannot be read.</summary>
    internal static HashSet<string>? TopicsOf(IEnumerable<ClassicMember> members, string protocol)
    {
        var topics = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in members)
        {
            if (ReadSubscription(member.MetadataFor(protocol)) is not { } subscription) return null;
            topics.UnionWith(subscription.Topics);
        }

        return topics;
    }

    /// <summary>A member's subscription; null when it cannot be read.</summary>
    internal static ConsumerProtocolSubscription? ReadSubscription(ReadOnlyMemory<byte> metadata) => Read<ConsumerProtocolSubscription>(metadata);

    /// <summary>A member's assignment, an empty one of no bytes; null when it cannot be read.</summary>
    public static ConsumerProtocolAssignment? ReadAssignment(ReadOnlyMemory<byte> assignment) =>
        assignment.IsEmpty ? new ConsumerProtocolAssignment() : Read<ConsumerProtocolAssignment>(assignment);

    /// <summary>An assignment in the version a member's own metadata has.</summary>
    internal static byte[] WriteAssignment(ConsumerProtocolAssignment assignment, ReadOnlyMemory<byte> metadata)
    {
        var asked = metadata.Length < sizeof(short) ? (short)0 : BinaryPrimitives.ReadInt16BigEndian(metadata.Span);
        var version = Math.Clamp(asked, ConsumerProtocolAssignment.Versions.Lowest, ConsumerProtocolAssignment.Versions.Highest);
        var output = new ArrayBufferWriter<byte>(sizeof(short) + assignment.ComputeSize(version));
        var writer = new KafkaWriter(output);
        writer.WriteInt16(version);
        assignment.Write(ref writer, version);
        writer.Complete();
        return output.WrittenSpan.ToArray();
    }

    private static T? Read<T>(ReadOnlyMemory<byte> bytes) where T : class, IWireMessage<T>
    {
        if (bytes.Length < sizeof(short)) return null;
        var version = BinaryPrimitives.ReadInt16BigEndian(bytes.Span);
        if (version < T.Versions.Lowest) return null;
        try
        {
            // Later versions only append fields.
            var reader = new KafkaReader(bytes[sizeof(short)..]) { ElementsMax = ElementsMax };
            return T.Read(ref reader, Math.Min(version, T.Versions.Highest));
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }
}
