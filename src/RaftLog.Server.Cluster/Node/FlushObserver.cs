using Microsoft.Extensions.Logging;
using RaftLog.Server.Observability;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>Logs the flusher's unhandled exceptions.</summary>
internal sealed class FlushObserver(ILogger logger) : IFlushObserver
{
    public void OnEscapedException(IFlushable flushable, Exception exception) =>
        BackgroundWorkLog.EscapedException(logger, "flush", exception);
}
