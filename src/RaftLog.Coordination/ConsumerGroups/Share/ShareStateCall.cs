using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>An inter-broker request about one share group's delivery state in some partitions.</summary>
[WireRecord("0", Flexible = "0+")]
public sealed partial class ShareStateCall
{
    /// <summary>
    /// A <see cref="Row.ExpectedEpoch"/> that describes a group without state as if it were at the log start offset.
    /// </summary>
    public const long DescribeFromStart = -2;

    /// <summary>The share group.</summary>
    public partial string GroupId { get; set; }

    /// <summary>The partitions. The response has one row for each, in the same order.</summary>
    public partial List<Row> Rows { get; set; }

    /// <summary>One partition.</summary>
    public sealed partial class Row
    {
        /// <summary>The topic.</summary>
        public partial Guid TopicId { get; set; }

        /// <summary>The partition's index.</summary>
        public partial int Partition { get; set; }

        /// <summary>The state epoch that a change replaces; a negative value only describes the state.</summary>
        [Field("0+", Default = -1)]
        public partial long ExpectedEpoch { get; set; }

        /// <summary>The new start offset of a change; -1 deletes the state.</summary>
        [Field("0+", Default = -1)]
        public partial long StartOffset { get; set; }
    }
}
