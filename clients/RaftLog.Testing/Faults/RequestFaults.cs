using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Testing;

/// <summary>The pending request faults, in one queue per API.</summary>
internal sealed class RequestFaults : IRequestFaults
{
    private static readonly RequestFault Silence = new(DropsResponse: true);

    private readonly Dictionary<ApiKey, Queue<Series>> _waiting = [];
    private volatile bool _isSilent;

    /// <summary>
    /// True to drop all responses, so that the broker acknowledges nothing more before a simulated power loss.
    /// </summary>
    internal bool IsSilent
    {
        get => _isSilent;
        set => _isSilent = value;
    }

    internal ClientCutOffs CutOffs { get; } = new();

    internal void Add(ApiKey api, RequestFault fault, int times)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(times);
        lock (_waiting)
        {
            if (!_waiting.TryGetValue(api, out var queue))
                _waiting.Add(api, queue = []);
            queue.Enqueue(new Series(fault, times));
        }
    }

    /// <summary>Returns the number of pending faults for an API.</summary>
    internal int CountLeft(ApiKey api)
    {
        lock (_waiting)
            return _waiting.TryGetValue(api, out var queue) ? queue.Sum(static s => s.Left) : 0;
    }

    internal void Clear()
    {
        lock (_waiting)
            _waiting.Clear();
        CutOffs.HealAll();
    }

    public Task? CutOff(ApiKey api, string clientId) => CutOffs.Find(api, clientId);

    public RequestFault? Next(ApiKey api, string clientId)
    {
        if (IsSilent)
            return Silence;

        // The request counts as never received, so it uses up no fault.
        if (CutOff(api, clientId) is not null)
            return null;
        lock (_waiting)
        {
            if (!_waiting.TryGetValue(api, out var queue) || !queue.TryPeek(out var series))
                return null;
            if (--series.Left == 0)
                queue.Dequeue();
            return series.Fault;
        }
    }

    /// <summary>A fault that applies to several consecutive requests.</summary>
    private sealed class Series(RequestFault fault, int times)
    {
        internal RequestFault Fault => fault;

        internal int Left { get; set; } = times;
    }
}
