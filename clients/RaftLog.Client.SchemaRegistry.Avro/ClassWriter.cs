using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Writes generated classes. Apache.Avro's writer fails for a decimal in a <c>fixed</c>.</summary>
internal sealed class ClassWriter(Schema schema) : SpecificDefaultWriter(schema)
{
    protected override void WriteLogical(LogicalSchema ls, object value, Encoder encoder)
    {
        AvroSchemas.CheckPrecision(ls, value);
        base.WriteLogical(ls, value, encoder);
    }

    protected override void WriteFixed(FixedSchema schema, object value, Encoder encoder)
    {
        if (value is GenericFixed bytes and not SpecificFixed && bytes.Value.Length == schema.Size)
            encoder.WriteFixed(bytes.Value);
        else
            base.WriteFixed(schema, value, encoder);
    }
}
