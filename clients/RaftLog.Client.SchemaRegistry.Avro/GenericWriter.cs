using Avro;
using Avro.Generic;
using Avro.IO;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Writes generic records.</summary>
internal sealed class GenericWriter(Schema schema) : DefaultWriter(schema)
{
    protected override void WriteLogical(LogicalSchema ls, object value, Encoder encoder)
    {
        AvroSchemas.CheckPrecision(ls, value);
        base.WriteLogical(ls, value, encoder);
    }
}
