using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Compares this broker's wall clock with the clocks in the other brokers' reports, and pauses deletion by age unless
/// most brokers agree with it. A clock that is wrong from the start never jumps, so only another clock reveals it.
/// </summary>
internal sealed class ClockComparison(
    IClusterMetadata cluster,
    BrokerReports reports,
    ReplicationHost host,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    /// <summary>Shorter than the pause after a clock jump, so that a comparison precedes its end.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The interval while no other broker responds, as at the start of a cluster.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    internal void Start() => _loop = Task.Run(() => RunAsync(_stopping.Token));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var delay = Interval;
            try
            {
                if (!await TryCompareAsync(cancellationToken))
                    delay = RetryInterval;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                BackgroundWorkLog.EscapedException(logger, nameof(ClockComparison), e);
            }

            await Task.Delay(delay, time, cancellationToken);
        }
    }

    /// <summary>Returns false if no other broker responded.</summary>
    private async Task<bool> TryCompareAsync(CancellationToken cancellationToken)
    {
        var others = cluster.Image.Brokers.Values.Where(broker => broker.Id != cluster.SelfId).ToList();

        // A clock was read at some time between the request and the response.
        var earliestMs = (time.GetUtcNow() - host.ClockDeviationMax).ToUnixTimeMilliseconds();
        var (responses, _) = await reports.GatherAsync(
            new ClientIdentity(AdminAccess.Listener, new IPEndPoint(IPAddress.None, 0)),
            others,
            new BrokerReportRequest(Vitals: true),
            cancellationToken
        );
        var latestMs = (time.GetUtcNow() + host.ClockDeviationMax).ToUnixTimeMilliseconds();

        // Brokers that do not respond must not end a pause.
        if (responses.Count == 0 && others.Count > 0)
            return false;

        var differing = responses.FindAll(each =>
            each.Vitals?.Traffic.Time is { } ms && (ms < earliestMs || ms > latestMs)
        );
        var isDisputed = differing.Count * 2 >= responses.Count + 1;
        if (isDisputed && !host.IsClockDisputed)
        {
            var brokers = string.Join(", ", differing.Select(static each => each.Broker));
            AdminApiLog.ClockDisputed(logger, time.GetUtcNow(), host.ClockDeviationMax, brokers);
        }
        else if (!isDisputed && host.IsClockDisputed)
        {
            AdminApiLog.ClockConfirmed(logger);
        }

        host.IsClockDisputed = isDisputed;
        return responses.Count > 0;
    }
}
