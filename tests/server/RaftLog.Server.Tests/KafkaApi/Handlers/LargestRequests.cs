using System.Buffers;
using System.Collections;
using System.Reflection;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>
/// Builds requests in which one array is as long as the limit on elements allows, for each array of an API.
/// </summary>
internal sealed class LargestRequests(ApiKey api, short version, Guid topicId, int elementsMax)
{
    /// <summary>The name of the existing topic and group: the longest string that is not charged.</summary>
    internal static readonly string Name = new('n', KafkaReader.TextBytesPerElement - 1);

    private static readonly string LongName = new('n', 16_000);

    private readonly MessageCodec _codec = MessageTable.Get(api);

    private enum Filling
    {
        /// <summary>Every element names the existing resource.</summary>
        Repeated,

        /// <summary>Every element names another resource.</summary>
        Distinct,

        /// <summary>Every string is long.</summary>
        LongNames,
    }

    /// <summary>The frames, with their length prefixes.</summary>
    internal IEnumerable<(string Shape, ReadOnlyMemory<byte> Frame)> All()
    {
        foreach (var array in ArraysOf(_codec.RequestType).DefaultIfEmpty())
        {
            foreach (var filling in Enum.GetValues<Filling>())
            {
                var (one, two) = (ElementsOf(Build(array, filling, 1)), ElementsOf(Build(array, filling, 2)));
                var count = two == one ? 1 : 1 + (int)((elementsMax - one) / (two - one));
                yield return ($"{api} v{version} {array?.Name} {filling}", Build(array, filling, count));
            }
        }
    }

    private static Type? ElementOf(PropertyInfo field) =>
        field.PropertyType.IsAssignableTo(typeof(IList)) ? field.PropertyType.GenericTypeArguments[0] : null;

    private PropertyInfo[] FieldsOf(Type row) =>
        [
            .. row.GetProperties()
                .Where(field =>
                    field.GetCustomAttribute<FieldAttribute>() is { } declared && Includes(declared.Versions)
                ),
        ];

    private bool Includes(string versions)
    {
        var bounds = Array.ConvertAll(versions.Replace("+", "-999", StringComparison.Ordinal).Split('-'), int.Parse);
        return bounds[0] <= version && version <= bounds[^1];
    }

    private IEnumerable<PropertyInfo> ArraysOf(Type row) =>
        FieldsOf(row).SelectMany(field => ElementOf(field) is { } element ? ArraysOf(element).Prepend(field) : []);

    private long ElementsOf(ReadOnlyMemory<byte> frame)
    {
        RequestDecoder.TryReadHeader(frame[sizeof(int)..], out _, out var bodyOffset);
        var reader = new KafkaReader(frame[(sizeof(int) + bodyOffset)..]);
        _codec.ReadRequest(ref reader, version);
        return reader.Elements;
    }

    private ReadOnlyMemory<byte> Build(PropertyInfo? longArray, Filling filling, int count)
    {
        Dictionary<Type, PropertyInfo[]> fields = [];
        var output = new ArrayBufferWriter<byte>();
        // The value for a request type is never null.
        FrameEncoder.WriteRequest(output, api, version, 1, "c", (IWireMessage)Value(_codec.RequestType, "", 0)!);
        return output.WrittenMemory;

        // Null keeps a field's default.
        object? Value(Type type, string name, int index) =>
            name switch
            {
                "MemberId" when api is ApiKey.ConsumerGroupHeartbeat or ApiKey.ShareGroupHeartbeat => Name,
                "MemberId" when api is ApiKey.ShareFetch or ApiKey.ShareAcknowledge => "member",
                "ServerAssignor" or "MemberId" or "GroupInstanceId" or "ClusterId" => null,
                "Name" when api == ApiKey.DeleteTopics => null, // by id
                "Acks" or "ReplicationFactor" => (short)1,
                "ResourceType" => (sbyte)2, // a topic, for both configs and ACLs
                "TimeoutMs" or "MaxBytes" or "PartitionMaxBytes" => 60_000,
                // The minimum, because JoinGroup v0 waits this long for the group's other members.
                "SessionTimeoutMs" => 6000,
                "RebalanceTimeoutMs" => 1,
                "ReplicaId" => -1,
                _ when type == typeof(bool) => name.StartsWith("Include", StringComparison.Ordinal) ? true : null,
                _ when type == typeof(string) => filling == Filling.LongNames ? LongName
                : index == 0 ? Name
                : $"{index}".PadLeft(Name.Length, 'n'),
                // Equal hash codes.
                _ when type == typeof(Guid) => index == 0
                    ? topicId
                    : new Guid(index, 0, 0, BitConverter.GetBytes((long)index)),
                "" or "Partition" or "PartitionIndex" or "Index" when type == typeof(int) => index,
                "" => Row(type, index),
                _ => null,
            };

        object Row(Type type, int index)
        {
            var row = Activator.CreateInstance(type)!; // not a Nullable
            if (!fields.TryGetValue(type, out var declared))
                fields[type] = declared = FieldsOf(type);
            foreach (var field in declared)
            {
                if (
                    (
                        ElementOf(field) is { } element
                            ? List(field, element, index)
                            : Value(field.PropertyType, field.Name, index)
                    ) is
                    { } value
                )
                    field.SetValue(row, value);
            }

            return row;
        }

        // Arrays off the path to the long one keep their default, which often means "all".
        IList? List(PropertyInfo field, Type element, int index)
        {
            if (
                field != longArray
                && element == typeof(ConsumerGroupHeartbeatRequest.TopicPartitionsRow)
                && longArray?.DeclaringType != element
            )
                return new List<ConsumerGroupHeartbeatRequest.TopicPartitionsRow>(); // a join requires it
            // The request has arrays.
            if (
                field != longArray
                && (field.DeclaringType == ElementOf(longArray!) || !ArraysOf(element).Contains(longArray))
            )
                return null;
            var list = (IList)Activator.CreateInstance(field.PropertyType)!; // not a Nullable
            for (var i = 0; i < (field == longArray ? count : 1); i++)
                list.Add(Value(element, "", filling == Filling.Distinct ? i : index));
            return list;
        }
    }
}
