using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using RaftLog.Records;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>The messages of a registered .proto file, by name and by the indexes that records carry.</summary>
internal sealed class RegisteredFile
{
    private readonly List<Message> _messages = [];

    private RegisteredFile(FileDescriptorProto file) =>
        Add(file.MessageType, file.Package.Length == 0 ? "" : file.Package + ".", [], []);

    /// <param name="id">The schema's id, for the error.</param>
    /// <param name="serialized">A file descriptor in Base64.</param>
    internal static RegisteredFile Parse(SchemaId id, string serialized)
    {
        try
        {
            return new(FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(serialized)));
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            // The cause is left out, because its type would mark the record as invalid.
            throw new NotSupportedException(
                $"The registry did not return schema {id} as a file descriptor. ProtobufSerde needs a registry that supports format=serialized."
            );
        }
    }

    /// <summary>Returns null if the file has no such message.</summary>
    internal int[]? IndexesOf(string name) => _messages.Find(each => each.Name == name)?.Indexes;

    /// <summary>
    /// Returns the messages that the indexes can mean, the likelier first. Serializers disagree on whether the entry
    /// type of a map field counts as a nested message, and a registry may move those types.
    /// </summary>
    internal List<string> NamesAt(int[] indexes)
    {
        List<string> names = [];
        foreach (var message in _messages)
        {
            if (message.Indexes.AsSpan().SequenceEqual(indexes))
                names.Insert(0, message.Name);
            else if (message.CanHave(indexes))
                names.Add(message.Name);
        }

        return names;
    }

    internal bool HasSameFields(MessageDescriptor own) =>
        _messages.Find(each => each.Name == own.FullName) is { } message
        && FieldsOf(message.Definition).SequenceEqual(FieldsOf(own.ToProto()));

    private static IEnumerable<(int, string, FieldDescriptorProto.Types.Label, string)> FieldsOf(
        DescriptorProto message
    ) =>
        message
            .Field.OrderBy(static field => field.Number)
            .Select(static field =>
                // A registry may leave the names of message and enum types unqualified.
                (
                    field.Number,
                    field.Name,
                    field.Label,
                    field.HasTypeName ? field.TypeName.Split('.')[^1] : field.Type.ToString()
                )
            );

    private void Add(
        RepeatedField<DescriptorProto> definitions,
        string scope,
        int[] parent,
        (int Min, int Max)[] parentRanges
    )
    {
        var maps = definitions.Count(static each => each.Options is { MapEntry: true });
        for (int index = 0, declared = 0; index < definitions.Count; index++)
        {
            var definition = definitions[index];
            if (definition.Options is { MapEntry: true })
                continue;
            var message = new Message(
                scope + definition.Name,
                definition,
                [.. parent, index],
                [.. parentRanges, (declared, declared + maps)]
            );
            declared++;
            _messages.Add(message);
            Add(definition.NestedType, message.Name + ".", message.Indexes, message.Ranges);
        }
    }

    private sealed record Message(string Name, DescriptorProto Definition, int[] Indexes, (int Min, int Max)[] Ranges)
    {
        internal bool CanHave(int[] indexes)
        {
            var fits = indexes.Length == Ranges.Length;
            for (var level = 0; fits && level < indexes.Length; level++)
                fits = indexes[level] >= Ranges[level].Min && indexes[level] <= Ranges[level].Max;
            return fits;
        }
    }
}
