using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Checks the promises of replication and idempotence.</summary>
internal sealed class RecordLedger(World world, UncleanElections elections)
{
    private readonly List<(Record Record, TimeSpan SentAt)> _acknowledged = [];
    private readonly Dictionary<Record, TimeSpan> _lastRead = [];

    internal int AcknowledgedCount => _acknowledged.Count;

    internal void Acknowledged(
        TopicPartition partition,
        long baseOffset,
        IEnumerable<string> values,
        TimeSpan sentAt
    ) => _acknowledged.AddRange(values.Select((value, i) => (new Record(partition, baseOffset + i, value), sentAt)));

    internal void Read(List<Record> records, TimeSpan sentAt) => records.ForEach(record => _lastRead[record] = sentAt);

    internal void Check(FinalLog log)
    {
        var stored = log.Stored.ToHashSet();
        foreach (var (record, _) in _acknowledged.Where(each => IsMissing(each.Record, each.SentAt)))
            world.Fail("AcknowledgedRecordsSurvive", $"{record} is gone");
        foreach (var (record, _) in _lastRead.Where(each => IsMissing(each.Key, each.Value)))
            world.Fail("ConsumersSeeOnlyCommittedRecords", $"{record} was read, and is gone");
        foreach (
            var copies in log.Stored.GroupBy(static record => record.Value).Where(static copies => copies.Count() > 1)
        )
            world.Fail("RecordsAreStoredOnce", string.Join(" and ", copies));

        // A producer's values end with a rising number.
        foreach (var written in log.Stored.GroupBy(static r => (r.Partition, r.Value[..r.Value.LastIndexOf('/')])))
        {
            foreach (
                var (first, next) in written
                    .Zip(written.Skip(1))
                    .Where(static pair => NumberOf(pair.First) > NumberOf(pair.Second))
            )
                world.Fail("RecordsKeepTheirOrder", $"{first} precedes {next}");
        }

        bool IsMissing(Record record, TimeSpan since) =>
            !stored.Contains(record) && !elections.MayHaveLost(record.Partition, record.Offset, since);

        static int NumberOf(Record record) =>
            int.Parse(
                record.Value.AsSpan(record.Value.LastIndexOf('/') + 1),
                System.Globalization.CultureInfo.InvariantCulture
            );
    }
}
