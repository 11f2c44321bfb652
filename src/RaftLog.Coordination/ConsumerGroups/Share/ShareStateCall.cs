using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>An inter-broker request about one share group's delivery state in some partitions.</summary>
[WireRecord("0", Flexible = "0+")]
public sealed partial class ShareStateCall
{
    /// <summary>The share group.</summary>
    [Field("0+")]
    public partial string GroupId { get; set; }

    /// <summary>The partitions. The response has one row for each, in the same order.</summary>
    [Field("0+")]
    public partial List<Row> Rows { get; set; }

    /// <summary>One partition.</summary>
    public sealed partial class Row
    {
        /// <summary>The topic.</summary>
        [Field("0+")]
        public partial Guid TopicId { get; set; }

        /// <summary>The partition's index.</summary>
        [Field("0+")]
        public partial int Partition { get; set; }

        /// <summary>The state epoch that a change replaces; -1 only describes the state.</summary>
        [Field("0+", Default = -1)]
        public partial long ExpectedEpoch { get; set; }

        /// <summary>The new start offset of a change; -1 deletes the state.</summary>
        [Field("0+", Default = -1)]
        public partial long StartOffset { get; set; }
    }
}
