using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The version-prefixed subscriptions and assignments that classic consumers exchange through the coordinator. The
/// group protocol treats them as opaque bytes. The coordinator parses them to assign partitions and to retain the
/// offsets of subscribed topics.
/// </summary>
public static class EmbeddedConsumerProtocol
{
    /// <summary>The protocol type of consumers.</summary>
    public const string ProtocolType = "consumer";

    /// <summary>
    /// The maximum number of array elements in an embedded message. A message with more elements is treated as
    /// malformed. The element limit of the enclosing request does not apply, because the request carries the message as
    /// opaque bytes.
    /// </summary>
    private const int ElementsMax = 250_000;

    /// <summary>The topics that any member subscribes to; null if a subscription is malformed.</summary>
    /// <remarks>
    /// Reads only the fields of version 0, as Kafka does. Some clients declare version 1 and omit its owned partitions.
    /// </remarks>
    internal static HashSet<string>? TopicsOf(IEnumerable<ReadOnlyMemory<byte>> subscriptions)
    {
        var topics = new HashSet<string>(StringComparer.Ordinal);
        foreach (var metadata in subscriptions)
        {
            if (Read<ConsumerProtocolSubscription>(metadata, versionMax: 0) is not { } subscription)
                return null;
            topics.UnionWith(subscription.Topics);
        }

        return topics;
    }

    /// <summary>Parses a subscription. Returns null if it is malformed.</summary>
    internal static ConsumerProtocolSubscription? ReadSubscription(ReadOnlyMemory<byte> metadata) =>
        Read<ConsumerProtocolSubscription>(metadata);

    /// <summary>Parses an assignment; zero bytes mean an empty assignment. Returns null if it is malformed.</summary>
    public static ConsumerProtocolAssignment? ReadAssignment(ReadOnlyMemory<byte> assignment) =>
        assignment.IsEmpty ? new ConsumerProtocolAssignment() : Read<ConsumerProtocolAssignment>(assignment);

    /// <summary>Serializes an assignment in the version of the member's subscription.</summary>
    internal static byte[] WriteAssignment(ConsumerProtocolAssignment assignment, ReadOnlyMemory<byte> metadata)
    {
        var requested = metadata.Length < sizeof(short) ? (short)0 : BinaryPrimitives.ReadInt16BigEndian(metadata.Span);
        var version = Math.Clamp(
            requested,
            ConsumerProtocolAssignment.Versions.Lowest,
            ConsumerProtocolAssignment.Versions.Highest
        );
        var output = new ArrayBufferWriter<byte>(sizeof(short) + assignment.ComputeSize(version));
        var writer = new KafkaWriter(output);
        writer.WriteInt16(version);
        assignment.Write(ref writer, version);
        writer.Complete();
        return output.WrittenSpan.ToArray();
    }

    private static T? Read<T>(ReadOnlyMemory<byte> bytes, short versionMax = short.MaxValue)
        where T : class, IWireMessage<T>
    {
        if (bytes.Length < sizeof(short))
            return null;
        var version = BinaryPrimitives.ReadInt16BigEndian(bytes.Span);
        if (version < T.Versions.Lowest)
            return null;
        try
        {
            // Later versions only append fields, so they can be read as the highest known version.
            var reader = new KafkaReader(bytes[sizeof(short)..]) { ElementsMax = ElementsMax };
            return T.Read(ref reader, Math.Min(version, Math.Min(versionMax, T.Versions.Highest)));
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }
}
