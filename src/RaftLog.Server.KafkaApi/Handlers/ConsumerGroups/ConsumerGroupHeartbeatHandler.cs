using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>ConsumerGroupHeartbeat (key 68), versions 0-1.</summary>
/// <remarks>
/// Handles consumer group joins, heartbeats and leaves (KIP-848). v1 adds regular expressions and client-generated
/// member ids (KIP-1082). Divergences from Kafka: see docs/reference/kafka-compatibility.md, Groups.
/// </remarks>
internal sealed class ConsumerGroupHeartbeatHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator coordinator,
    PatternQueue patterns,
    ILogger logger
) : GroupHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(coordinator)
{
    protected override void Handle(RequestContext context, ConsumerGroupHeartbeatRequest request)
    {
        if (cluster.Image.Features.GetValueOrDefault(ClusterFeatures.GroupVersion) < ClusterFeatures.GroupVersionLevel)
        {
            Deny(context, request, ErrorCode.UnsupportedVersion);
            return;
        }

        if (!authorizer.AllowsGroup(context, AclOperation.Read, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        if (
            request.SubscribedTopicNames is { } names
            && names.Exists(name => !authorizer.AllowsTopic(context, AclOperation.Describe, name))
        )
        {
            Deny(context, request, ErrorCode.TopicAuthorizationFailed);
            return;
        }

        if (request.SubscribedTopicRegex is { Length: > 0 })
        {
            // Pause reading, so that a pipelined leave request cannot overtake this join while its regular expression
            // is being matched.
            context.PauseReading(true);
            context.Completed += _ => context.PauseReading(false);
        }

        new HeartbeatCall(this, context, request, lookup: null).Post();
    }

    protected override ConsumerGroupHeartbeatResponse BuildErrorResponse(
        RequestContext context,
        ConsumerGroupHeartbeatRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    protected override ErrorCode ErrorOf(ConsumerGroupHeartbeatResponse response) => response.ErrorCode;

    /// <summary>
    /// Matches the member's regular expression outside the coordinator's pump, then submits the heartbeat again.
    /// </summary>
    private async Task MatchAsync(RequestContext context, ConsumerGroupHeartbeatRequest request, PatternLookup lookup)
    {
        try
        {
            var allowed = lookup.Candidates.Where(name =>
                authorizer.AllowsTopic(context, AclOperation.Describe, name, OnDenial.Omit)
            );
            var result = await patterns.MatchAsync(lookup.Pattern, allowed);
            if (result is { Problem: { } problem } && request.SubscribedTopicRegex is null)
                GroupLog.StoredPatternRejected(logger, LoggedId.Of(request.GroupId), problem);
            if (!context.IsCompleted)
                new HeartbeatCall(this, context, request, lookup with { Result = result }).Post();
        }
        // This runs outside RequestDispatcher, so any exception has to become an error response here.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            HandlerFailure.Report(logger, this, context, request, e);
        }
    }

    private sealed class HeartbeatCall(
        ConsumerGroupHeartbeatHandler handler,
        RequestContext context,
        ConsumerGroupHeartbeatRequest request,
        PatternLookup? lookup
    ) : GroupCall, IPendingWork
    {
        internal override bool NamesMember => true;

        public void Abandon()
        {
            // The member may be reconnecting, so its heartbeat still counts.
        }

        public void CompleteEarly() => Fail(ErrorCode.NotCoordinator);

        internal void Post()
        {
            context.SetPendingWork(this);
            handler.Groups.Post(request.GroupId, this);
        }

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideConsumerHeartbeat(GroupCallers.Caller(this, context), request, lookup, now);

        internal override void Respond(object response)
        {
            if (response is PatternLookup needed)
                _ = handler.MatchAsync(context, request, needed);
            else
                handler.Respond(context, (ConsumerGroupHeartbeatResponse)response);
        }

        internal override void Fail(ErrorCode error) => HandlerFailure.Respond(handler, context, request, error);
    }
}
