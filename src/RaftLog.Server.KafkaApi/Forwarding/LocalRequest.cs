using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>
/// Runs a request without a connection, so that the caller can inspect the response before a client receives it.
/// </summary>
internal sealed class LocalRequest : ConnectionlessResponseQueue
{
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Runs <paramref name="handler"/> on behalf of <paramref name="client"/> and waits for the response.
    /// </summary>
    /// <remarks>
    /// Exceptions that the handler throws synchronously propagate. After its first await, the handler turns failures
    /// into responses itself.
    /// </remarks>
    internal static async Task<RequestContext> RunAsync(
        IRequestHandler handler,
        ClientIdentity client,
        RequestHeader header,
        IWireMessage request,
        TimeProvider time
    )
    {
        var attempt = new LocalRequest();
        var context = new RequestContext(attempt, client, header, time);
        handler.Handle(context, request);
        await attempt._completed.Task;
        return context;
    }

    public override void Completed(RequestContext request) => _completed.TrySetResult();
}
