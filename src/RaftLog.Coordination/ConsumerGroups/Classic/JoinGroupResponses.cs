using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

internal static class JoinGroupResponses
{
    private const int NoGeneration = -1;

    /// <summary>An error response. Strings that are not nullable in older versions are empty (KP-10).</summary>
    internal static JoinGroupResponse Failed(string memberId, ErrorCode error) =>
        new()
        {
            ErrorCode = error,
            MemberId = memberId,
            GenerationId = NoGeneration,
            ProtocolName = "",
        };

    /// <summary>A successful response for the group's current generation.</summary>
    /// <param name="memberId">The member that receives the response.</param>
    /// <param name="withMembers">True to include the member list, for the group leader.</param>
    internal static JoinGroupResponse Generation(ClassicGroup group, string memberId, bool withMembers) =>
        new()
        {
            GenerationId = group.Generation,
            ProtocolType = group.MemberType,
            ProtocolName = group.ProtocolName ?? "",
            Leader = group.LeaderId ?? "",
            MemberId = memberId,
            Members = withMembers ? MembersOf(group) : [],
        };

    private static List<JoinGroupResponse.Member> MembersOf(ClassicGroup group) =>
        [
            .. group.Members.Select(member => new JoinGroupResponse.Member
            {
                MemberId = member.Id,
                GroupInstanceId = member.InstanceId,
                Metadata = member.MetadataFor(group.ProtocolName),
            }),
        ];
}
