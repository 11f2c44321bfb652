using System.Net;
using RaftLog.Protocol;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>
/// Counts denials that were not audited individually, and reports the counts one minute after the first denial.
/// Thread-safe.
/// </summary>
/// <param name="time">The broker's clock.</param>
/// <param name="report">Receives the first denial of each principal, address and API, and their number.</param>
internal sealed class OmittedDenials(TimeProvider time, Action<OmittedDenials.Denial, long> report)
{
    private const int KeysMax = 1000;
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<
        (string Principal, IPAddress Address, ApiKey Api),
        (Denial First, long Count)
    > _counts = [];
    private ITimer? _timer;

    internal void Add(Denial denial)
    {
        bool isFull;
        lock (_lock)
        {
            var key = (denial.Client.Principal, denial.Client.Address.Address, denial.Api);
            _counts[key] = _counts.TryGetValue(key, out var known) ? (known.First, known.Count + 1) : (denial, 1);
            _timer ??= time.CreateTimer(_ => Flush(), null, Delay, Timeout.InfiniteTimeSpan);
            isFull = _counts.Count >= KeysMax;
        }

        if (isFull)
            Flush();
    }

    internal void Flush()
    {
        (Denial First, long Count)[] counts;
        lock (_lock)
        {
            counts = [.. _counts.Values];
            _counts.Clear();
            _timer?.Dispose();
            _timer = null;
        }

        foreach (var (first, count) in counts)
            report(first, count);
    }

    internal readonly record struct Denial(ClientIdentity Client, ApiKey Api, ErrorCode Error);
}
