using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

[WireRecord("0", Flexible = "0+", RecordType = 40)]
internal sealed partial class ExtendLineageLayout
{
    public partial long Length { get; set; }

    public partial List<long> Ids { get; set; }

    public static ExtendLineageLayout Of(ExtendLineageRecord record) =>
        new() { Length = record.Added.Length, Ids = [.. record.Added.Ids] };

    public ExtendLineageRecord ToRecord() =>
        Length >= Ids.Count
            ? new(new Lineage(Length, [.. Ids]))
            : throw MetadataFormatException.Inconsistent("invalid lineage length");
}
