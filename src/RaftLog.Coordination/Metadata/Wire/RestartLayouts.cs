using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

[WireRecord("0", Flexible = "0+", RecordType = 80)]
internal sealed partial class RestartLeaseLayout
{
    public partial int Holder { get; set; }
}

[WireRecord("0", Flexible = "0+", RecordType = 81)]
internal sealed partial class ReplacedDirectoryLayout
{
    public partial int NodeId { get; set; }

    public partial Guid NodeUuid { get; set; }
}
