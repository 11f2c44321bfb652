namespace RaftLog.Client.Reading;

/// <summary>
/// A partition's place in the next fetch. A broker fills its response in the order of the request, so a partition that
/// has returned records moves to the end (KIP-74). Otherwise the first partitions with a backlog starve all others.
/// </summary>
internal sealed class FetchRotation
{
    private static long _lastOrder;

    /// <summary>The sort key. Partitions with lower values come first in the fetch request.</summary>
    internal long Order { get; private set; }

    internal void MoveToEnd() => Order = Interlocked.Increment(ref _lastOrder);
}
