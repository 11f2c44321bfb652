using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>ShareFetch (key 78), versions 1-2.</summary>
/// <remarks>
/// v2 adds the acquire mode (KIP-1206) and lock renewal (KIP-1222). Divergences from Kafka: <c>MinBytes</c> and
/// <c>BatchSize</c> are ignored, and the session's next request ends the wait.
/// </remarks>
internal sealed class ShareFetchHandler(ShareDependencies dependencies)
    : RequestHandler<ShareFetchRequest, ShareFetchResponse>
{
    protected override void Handle(RequestContext context, ShareFetchRequest request) =>
        _ = new ShareOperation(dependencies, context, new ShareRequest(request)).RunAsync();

    protected override ShareFetchResponse BuildErrorResponse(
        RequestContext context,
        ShareFetchRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };
}

/// <summary>ShareAcknowledge (key 79), versions 1-2: a ShareFetch that acquires nothing.</summary>
internal sealed class ShareAcknowledgeHandler(ShareDependencies dependencies)
    : RequestHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>
{
    protected override void Handle(RequestContext context, ShareAcknowledgeRequest request) =>
        _ = new ShareOperation(dependencies, context, new ShareRequest(request)).RunAsync();

    protected override ShareAcknowledgeResponse BuildErrorResponse(
        RequestContext context,
        ShareAcknowledgeRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };
}
