using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>Passes a result to a callback after the pump round, so that no request completes on the pump.</summary>
internal sealed class ShareReply(ReplicaPump pump, Action<ShareResult>? completed) : IDeferred
{
    private ShareResult? _result;

    /// <summary>Only the first result counts. Pump only.</summary>
    internal void Send(ShareResult result = default)
    {
        if (_result is not null || completed is null)
            return;
        _result = result;
        pump.Defer(this);
    }

    void IDeferred.Deliver() => completed?.Invoke(_result.GetValueOrDefault());
}
