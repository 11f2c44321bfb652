using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Checks that a queue never delivers a record after its confirmed acceptance.</summary>
internal sealed class QueueLedger(World world, Losses losses)
{
    private readonly Dictionary<Record, TimeSpan> _acceptedAt = [];

    internal void Accepted(List<Record> records) => records.ForEach(record => _acceptedAt[record] = world.Now);

    internal void Acquired(List<Record> records, TimeSpan sentAt)
    {
        foreach (var record in records)
        {
            if (
                _acceptedAt.TryGetValue(record, out var at)
                && at < sentAt
                && !losses.Affected(record.Partition, since: at)
            )
                world.Fail("AcceptedRecordsDoNotReturn", $"{record} was accepted at {at.TotalSeconds:F4}");
        }
    }
}
