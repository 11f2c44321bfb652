using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>
/// A request in a legacy version, which runs requests in the oldest current version on its behalf, one at a time.
/// Those count against the connection's limits and quotas.
/// </summary>
internal sealed class LegacyRequest(
    ServedApi api,
    RequestContext context,
    IWireMessage received,
    TimeProvider time,
    ILogger logger
)
{
    private bool _closesConnection;

    internal RequestContext Context => context;

    internal IRequestHandler Handler => api.Handler;

    /// <summary>Runs a request whose response references no buffers. The result is null if it has none.</summary>
    internal async Task<IWireMessage?> RunAsync(IWireMessage request)
    {
        using var attempt = await AttemptAsync(request);
        return attempt.Response;
    }

    /// <summary>Runs a request. Its handler starts on the calling thread, which preserves the request order.</summary>
    internal async Task<Attempt> AttemptAsync(IWireMessage request)
    {
        var attempt = new Attempt(context, api.CurrentVersions.Lowest, time);
        context.SetPendingWork(attempt);
        api.Handler.Handle(attempt.Context, request);
        await attempt.Completion;
        context.RecordError(attempt.Context.FirstError);
        _closesConnection = attempt.Context.ClosesConnection;
        return attempt;
    }

    /// <summary>Completes the request with a response. Without one, it ends as its last attempt did.</summary>
    internal void RespondWith(Task<IWireMessage?> response) => _ = RespondAsync(response);

    private async Task RespondAsync(Task<IWireMessage?> pending)
    {
        try
        {
            if (await pending is { } response)
                context.Respond(response);
            else if (_closesConnection)
                context.CloseConnection();
            else
                context.CompleteWithoutResponse();
        }
#pragma warning disable CA1031 // The request's exception boundary; see RequestDispatcher.
        catch (Exception e)
#pragma warning restore CA1031
        {
            HandlerFailure.Report(logger, api.Handler, context, received, e);
        }
    }

    /// <summary>One request in a current version. Disposal releases the buffers of its response.</summary>
    internal sealed class Attempt : IResponseQueue, IPendingWork, IDisposable
    {
        private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly RequestContext _legacy;

        internal Attempt(RequestContext legacy, short version, TimeProvider time)
        {
            _legacy = legacy;
            Context = new RequestContext(this, legacy.Client, legacy.CopyHeader(), time)
            {
                Version = version,
                IsConverted = true,
            };
        }

        public MemoryPressure MemoryPressure => _legacy.MemoryPressure;

        public int ResponseBytesAvailable => _legacy.ResponseBytesAvailable;

        internal RequestContext Context { get; }

        internal Task Completion => _completed.Task;

        internal IWireMessage? Response => Context.Response;

        public void Completed(RequestContext request) => _completed.SetResult();

        public void Retain(long bytes) => _legacy.Retain(bytes);

        public void Hold(long bytes) => _legacy.Hold(bytes);

        public void PauseReading(bool isPaused) => _legacy.PauseReading(isPaused);

        public TimeSpan Mute(TimeSpan duration) => _legacy.Mute(duration);

        public void Abandon() => Context.Abandon();

        public void CompleteEarly() => Context.CompleteEarly();

        public void Dispose() => Context.Release();
    }
}
