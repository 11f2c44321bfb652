using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Reads generated classes. Apache.Avro's reader gives a decimal the class's scale instead of the written scale. It
/// fails for a decimal in a <c>fixed</c>, which has no generated class, and for a time that has changed its unit.
/// </summary>
internal sealed class ClassReader(Schema written, Schema own)
    : SpecificDefaultReader(WrittenSchema.For(written, own), own)
{
    protected override object ReadRecord(object reuse, RecordSchema writerSchema, Schema readerSchema, Decoder dec)
    {
        var schema = (RecordSchema)readerSchema;
        if (!FieldResolution.IsNeeded(writerSchema, schema))
            return base.ReadRecord(reuse, writerSchema, schema, dec);
        var values = FieldResolution.Read(this, writerSchema, schema, dec, Skip);
        var record = (ISpecificRecord)(reuse ?? ObjectCreator.Instance.New(schema.Fullname, Schema.Type.Record));
        for (var position = 0; position < values.Length; position++)
            record.Put(position, values[position]);
        return record;
    }

    protected override object ReadLogical(object reuse, LogicalSchema writerSchema, Schema readerSchema, Decoder d)
    {
        if (writerSchema.LogicalTypeName is not ("decimal" or "time-millis"))
            return base.ReadLogical(reuse, writerSchema, readerSchema, d);
        if (writerSchema.BaseSchema is not FixedSchema size)
            return base.ReadLogical(reuse, writerSchema, writerSchema, d);
        var bytes = new GenericFixed(size);
        d.ReadFixed(bytes.Value);
        return writerSchema.LogicalType.ConvertToLogicalValue(bytes, writerSchema);
    }
}
