using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Hands out producer ids from blocks allocated by the controller. Ids are never reused in the cluster, because a
/// restart discards the rest of the block.
/// </summary>
internal sealed class ProducerIds(Func<Task<ProducerIdBlock>> allocate)
{
    private readonly Lock _lock = new();
    private Task<ProducerIdBlock>? _refill;
    private long _next;
    private long _end;

    /// <summary>Returns the next id, or -1 and an error if no block can be allocated.</summary>
    internal async ValueTask<(long ProducerId, ErrorCode Error)> NextAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task<ProducerIdBlock> refill;
            lock (_lock)
            {
                if (_next < _end)
                    return (_next++, ErrorCode.None);
                refill = _refill ??= RefillAsync();
            }

            var block = await refill.WaitAsync(cancellationToken);
            if (block.Error != ErrorCode.None)
                return (-1, block.Error);
        }
    }

    private async Task<ProducerIdBlock> RefillAsync()
    {
        // Yield so that the rest runs outside the caller's lock.
        await Task.Yield();
        var block = default(ProducerIdBlock);
        try
        {
            return block = await allocate();
        }
        finally
        {
            lock (_lock)
            {
                (_next, _end) = (block.FirstId, block.FirstId + block.Count);
                _refill = null;
            }
        }
    }
}
