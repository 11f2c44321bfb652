using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>The positions of share groups, which the partitions' leaders store, and not the coordinators.</summary>
internal static class ShareLags
{
    internal const short RequestVersion = 1;

    internal static DescribeShareGroupOffsetsRequest RequestFor(IEnumerable<string> groupIds) =>
        new()
        {
            IncludeDetails = true,
            Groups = [.. groupIds.Select(static id => new DescribeShareGroupOffsetsRequest.Group { GroupId = id })],
        };

    /// <summary>
    /// Lists the partitions in which the group has started, and those whose leader has not responded.
    /// </summary>
    internal static List<ConsumerLag> Of(DescribeShareGroupOffsetsResponse.Group found) =>
        [
            .. from topic in found.Topics
            from row in topic.Partitions
            where row.StartOffset >= 0 || row.ErrorCode != ErrorCode.None
            let position = row.StartOffset < 0 ? null : new GroupOffset(row.StartOffset, row.Lag)
            select new ConsumerLag(new(topic.TopicName, row.PartitionIndex), position, null),
        ];
}
