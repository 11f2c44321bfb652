using Microsoft.Extensions.Logging;

namespace RaftLog.Aspire.Hosting;

/// <summary>Routes broker logs to the resource's log in Aspire.</summary>
internal sealed class ResourceLog(ILogger log) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => log;

    public void AddProvider(ILoggerProvider provider) =>
        throw new NotSupportedException("Aspire owns this log; providers cannot be added.");

    public void Dispose()
    {
        // Aspire owns the logger.
    }
}
