using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>What the handlers of requests to group coordinators have in common.</summary>
/// <remarks>
/// Their requests take their place in the shard's mailbox before the handler returns, so what a client pipelines behind a join that waits is
/// served meanwhile; only the answers keep their order.
/// </remarks>
internal abstract class GroupHandler<TRequest, TResponse>(HandlerServices services) : RequestHandler<TRequest, TResponse>
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    /// <summary>Decides a request about one group.</summary>
    protected delegate GroupDecision Decide(GroupMachine machine, in GroupCaller caller, TRequest request, in Moment now);

    /// <summary>What the handler works with.</summary>
    protected HandlerServices Services => services;

    /// <summary>The first error of an answer, for metrics.</summary>
    protected abstract ErrorCode ErrorOf(TResponse response);

    /// <summary>Whether the client may do this to a group.</summary>
    protected bool AllowsGroup(RequestContext context, AclOperation operation, string groupId) =>
        services.Authorizer.Allows(context, operation, AclResource.Group, groupId);

    /// <summary>Whether the client may do this to a topic.</summary>
    protected bool AllowsTopic(RequestContext context, AclOperation operation, string topic, OnRefusal onRefusal = OnRefusal.Fail) =>
        services.Authorizer.Allows(context, operation, AclResource.Topic, topic, onRefusal);

    /// <summary>Refuses the request as a whole.</summary>
    protected void Deny(RequestContext context, TRequest request, ErrorCode error)
    {
        context.Note(error);
        if (Refuse(context, request, error) is { } response) context.Respond(response);
        else context.CloseConnection();
    }

    /// <summary>Has the group's coordinator decide, and answers what it says.</summary>
    /// <param name="context">The request.</param>
    /// <param name="groupId">Its group.</param>
    /// <param name="asked">What to decide about: the request, or the part of it that was not decided here.</param>
    /// <param name="decide">Decides it.</param>
    /// <param name="finish">Makes the coordinator's answer (null when it was not needed) the client's.</param>
    /// <param name="isNeeded">False when nothing is left to decide.</param>
    /// <param name="appendsNothing">See <see cref="ShardCall.AppendsNothing"/>.</param>
    protected void Ask(
        RequestContext context,
        string groupId,
        TRequest asked,
        Decide decide,
        Func<TResponse?, TResponse>? finish = null,
        bool isNeeded = true,
        bool appendsNothing = false)
    {
        var call = new Call(this, context, asked, decide, finish, appendsNothing);
        if (isNeeded)
        {
            context.Pend(call);
            services.Groups.Post(groupId, call);
            return;
        }

        Answer(context, finish!(null)); // what needs no coordinator is finished here
    }

    /// <summary>Answers, and notes what metrics count.</summary>
    protected void Answer(RequestContext context, TResponse response)
    {
        context.Note(ErrorOf(response));
        context.Respond(response);
    }

    private sealed class Call(
        GroupHandler<TRequest, TResponse> handler,
        RequestContext context,
        TRequest asked,
        Decide decide,
        Func<TResponse?, TResponse>? finish,
        bool appendsNothing) : GroupCall, IPendingWork
    {
        internal override bool AppendsNothing => appendsNothing;

        internal override GroupDecision Decide(GroupMachine machine, in Moment now) => decide(machine, ClientsOf.Caller(this, context), asked, now);

        internal override void Answer(object response) =>
            handler.Answer(context, finish is null ? (TResponse)response : finish((TResponse)response));

        internal override void Fail(ErrorCode error)
        {
            if (!context.IsAnswered) handler.Fail(context, asked, finish, error);
        }

        /// <summary>A member whose connection broke stays a member until its session ends, because it may be reconnecting.</summary>
        public void Abandon()
        {
            // Nothing is let go of: the machine's answer finds nobody.
        }

        /// <summary>The broker stops: the group will be coordinated elsewhere, or here after the start.</summary>
        public void Hurry() => Fail(ErrorCode.NotCoordinator);
    }

    /// <summary>The coordinator refused: what was decided here stands beside that.</summary>
    private void Fail(RequestContext context, TRequest asked, Func<TResponse?, TResponse>? finish, ErrorCode error)
    {
        context.Note(error);
        if (Refuse(context, asked, error) is { } response) context.Respond(finish is null ? response : finish(response));
        else context.CloseConnection();
    }
}
