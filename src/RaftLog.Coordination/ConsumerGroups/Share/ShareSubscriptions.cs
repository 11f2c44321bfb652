using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>An inter-broker response with the topics of all share groups of some coordinators.</summary>
[WireRecord("0", Flexible = "0+")]
public sealed partial class ShareSubscriptions
{
    /// <summary>False if a coordinator was unavailable, so that groups may be missing.</summary>
    public partial bool IsComplete { get; set; }

    /// <summary>One row per group and topic.</summary>
    public partial List<Row> Rows { get; set; }

    /// <summary>One topic of one group.</summary>
    public sealed partial class Row
    {
        /// <summary>The share group.</summary>
        public partial string GroupId { get; set; }

        /// <summary>The topic.</summary>
        public partial Guid TopicId { get; set; }

        /// <summary>The topic's partition count when the group subscribed.</summary>
        public partial int InitialCount { get; set; }
    }
}
