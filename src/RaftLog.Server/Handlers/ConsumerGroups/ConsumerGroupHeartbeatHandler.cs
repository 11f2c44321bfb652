using RaftLog.Coordination;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>ConsumerGroupHeartbeat (key 68), versions 0-1.</summary>
/// <remarks>
/// Joins, stays in and leaves a consumer group (KIP-848). v1 regular expressions, and member ids are the clients' own (KIP-1082). Divergences
/// from Kafka: see docs/kafka-compatibility.md, Groups.
/// </remarks>
internal sealed class ConsumerGroupHeartbeatHandler(HandlerServices services)
    : GroupHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(services)
{
    /// <inheritdoc/>
    protected override void Handle(RequestContext context, ConsumerGroupHeartbeatRequest request)
    {
        if (Services.Cluster.Image.Features.GetValueOrDefault(ClusterFeatures.GroupVersion) < ClusterFeatures.GroupVersionLevel)
        {
            Deny(context, request, ErrorCode.UnsupportedVersion);
            return;
        }

        if (!AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        if (request.SubscribedTopicNames is { } names && names.Exists(name => !AllowsTopic(context, AclOperation.Describe, name)))
        {
            Deny(context, request, ErrorCode.TopicAuthorizationFailed);
            return;
        }

        Ask(
            context,
            request.GroupId,
            request,
            (GroupMachine machine, in GroupCaller caller, ConsumerGroupHeartbeatRequest asked, in Moment now) =>
                machine.DecideConsumerHeartbeat(caller, asked, name => AllowsTopic(context, AclOperation.Describe, name, OnRefusal.LeaveOut), now));
    }

    /// <inheritdoc/>
    protected override ConsumerGroupHeartbeatResponse Refuse(RequestContext context, ConsumerGroupHeartbeatRequest request, ErrorCode error) =>
        new() { ErrorCode = error };

    /// <inheritdoc/>
    protected override ErrorCode ErrorOf(ConsumerGroupHeartbeatResponse response) => response.ErrorCode;
}
