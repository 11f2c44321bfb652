using Avro;
using Avro.Generic;
using Avro.IO;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Reads a value of its own schema as a generic value of the selected schema.</summary>
internal sealed class ConversionReader(Schema own, Schema selected) : DefaultReader(own, selected)
{
    protected override object ReadRecord(object reuse, RecordSchema writerSchema, Schema readerSchema, Decoder dec)
    {
        var schema = (RecordSchema)readerSchema;
        var (values, record) = (FieldResolution.Read(this, writerSchema, schema, dec, Skip), new GenericRecord(schema));
        for (var position = 0; position < values.Length; position++)
            record.Add(position, values[position]);
        return record;
    }

    /// <summary>Apache.Avro fails to read <c>time-millis</c> as <c>time-micros</c>.</summary>
    protected override object ReadLogical(object reuse, LogicalSchema writerSchema, Schema readerSchema, Decoder d) =>
        base.ReadLogical(
            reuse,
            writerSchema,
            writerSchema.LogicalTypeName == "time-millis" ? writerSchema : readerSchema,
            d
        );
}
