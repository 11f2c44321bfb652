using Avro;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Adapts a writer's schema to a class. Apache.Avro cannot resolve a type that has gained or lost a logical type,
/// has changed between <c>string</c> and <c>bytes</c>, or has moved to another namespace. These changes keep the
/// encoding, so the copy has the class's type in their place.
/// </summary>
internal sealed class WrittenSchema
{
    private readonly Dictionary<(string Written, string Own), RecordSchema> _copies = [];
    private bool _isChanged;

    /// <summary>Returns the same instance if Apache.Avro needs no change.</summary>
    internal static Schema For(Schema written, Schema own)
    {
        // Top-level bytes have no length in front, so they are not encoded like a string.
        if (written is not RecordSchema)
            return written;
        var adapter = new WrittenSchema();
        var copy = adapter.Adapt(written, own);
        return adapter._isChanged ? copy : written;
    }

    private static Schema BaseOf(Schema schema) => (schema as LogicalSchema)?.BaseSchema ?? schema;

    private static bool IsEncodedAs(Schema written, Schema own) =>
        (written.Tag, own.Tag) switch
        {
            (Schema.Type.String or Schema.Type.Bytes, Schema.Type.String or Schema.Type.Bytes) => true,
            (Schema.Type.Int, Schema.Type.Int) or (Schema.Type.Int or Schema.Type.Long, Schema.Type.Long) => true,
            (Schema.Type.Fixed, Schema.Type.Fixed) => own.CanRead(written),
            _ => false,
        };

    private Schema Adapt(Schema written, Schema own)
    {
        var branches = (own as UnionSchema)?.Schemas ?? [own];
        switch (written)
        {
            case UnionSchema union:
                // Two branches may get the same type, which the constructor would reject.
                var copy = UnionSchema.Create([]);
                foreach (var branch in union.Schemas)
                    copy.Schemas.Add(Adapt(branch, own));
                return copy;
            case ArraySchema array when branches.OfType<ArraySchema>().FirstOrDefault() is { } target:
                return ArraySchema.Create(Adapt(array.ItemSchema, target.ItemSchema));
            case MapSchema map when branches.OfType<MapSchema>().FirstOrDefault() is { } target:
                return MapSchema.CreateMap(Adapt(map.ValueSchema, target.ValueSchema));
            case RecordSchema record:
                var records = branches.OfType<RecordSchema>().ToList();

                // Apache.Avro does not expose a record's aliases, but CanRead applies them.
                var match = records is [var only]
                    ? only
                    : records.Find(each => each.Fullname == record.Fullname)
                        ?? records.Find(each => each.CanRead(AdaptFields(record, each)));
                return match is null ? record : AdaptFields(record, match);
            default:
                written = InOwnNamespace(written, branches);

                // A branch with the written base type takes precedence over an earlier branch that needs a promotion.
                var same = branches.Where(each => BaseOf(each).Tag == BaseOf(written).Tag).ToList();
                var candidates = same.Count > 0 ? same : branches;
                if (candidates.Any(each => each.CanRead(written)))
                    return written;
                var adapted = candidates.FirstOrDefault(each => IsEncodedAs(BaseOf(written), BaseOf(each)))
                    ?? BaseOf(written);
                _isChanged |= !ReferenceEquals(adapted, written);
                return adapted;
        }
    }

    /// <summary>The specification matches named types by their unqualified names.</summary>
    private Schema InOwnNamespace(Schema written, IList<Schema> branches)
    {
        if (BaseOf(written) is not NamedSchema named)
            return written;
        var namesakes = branches
            .Select(BaseOf)
            .OfType<NamedSchema>()
            .Where(each => (each.Tag, each.Name) == (named.Tag, named.Name))
            .ToList();
        if (namesakes.Count == 0 || namesakes.Exists(each => each.Fullname == named.Fullname))
            return written;
        _isChanged = true;
        return AvroSchemas.WithNamespace(written, namesakes[0].Namespace);
    }

    private RecordSchema AdaptFields(RecordSchema written, RecordSchema own)
    {
        if (_copies.TryGetValue((written.Fullname, own.Fullname), out var copy))
            return copy;
        var space = written.Name == own.Name ? own.Namespace : written.Namespace;
        _isChanged |= space != written.Namespace;
        _copies[(written.Fullname, own.Fullname)] = copy = RecordSchema.Create(written.Name, [], space);
        copy.Fields = written.Fields.ConvertAll(field => new Field(
            own.TryGetFieldAlias(field.Name, out var target) ? Adapt(field.Schema, target.Schema) : field.Schema,
            field.Name,
            field.Pos
        ));
        return copy;
    }
}
