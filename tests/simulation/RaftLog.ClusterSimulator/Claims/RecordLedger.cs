using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Checks the promises of replication and idempotence.</summary>
internal sealed class RecordLedger(World world, Losses losses)
{
    private readonly List<(Record Record, TimeSpan SentAt, TimeSpan At)> _acknowledged = [];
    private readonly Dictionary<Record, TimeSpan> _lastRead = [];

    internal int AcknowledgedCount => _acknowledged.Count;

    /// <summary>The acknowledged records that no recovery has reported as lost.</summary>
    private IEnumerable<(Record Record, TimeSpan SentAt, TimeSpan At)> Durable =>
        _acknowledged.Where(each => !LossesOf(each.Record).Any(loss => loss.ReportedAt >= each.SentAt));

    internal void Acknowledged(
        TopicPartition partition,
        long baseOffset,
        IEnumerable<string> values,
        TimeSpan sentAt
    ) =>
        _acknowledged.AddRange(
            values.Select((value, i) => (new Record(partition, baseOffset + i, value), sentAt, world.Now))
        );

    internal void Read(List<Record> records, TimeSpan sentAt) => records.ForEach(record => _lastRead[record] = sentAt);

    /// <summary>
    /// Notes that a partition continues from a copy, which must have all records from before its time.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="copiedAt">The time of the last successful backup or checkpoint.</param>
    /// <param name="end">The end that the recovery has reported, if any.</param>
    internal void Recovered(TopicPartition partition, TimeSpan copiedAt, long? end = null)
    {
        var promised = Durable
            .Where(each => each.Record.Partition == partition && each.At < copiedAt)
            .Select(static each => each.Record.Offset + 1)
            .DefaultIfEmpty()
            .Max();
        if (end < promised)
            world.Fail("SuccessfulBackupsRestore", $"{partition} ends at {end}, but was backed up to {promised}");
        losses.Report(partition, end ?? promised, copiedAt);
    }

    internal void Check(FinalLog log)
    {
        var stored = log.Stored.ToHashSet();
        foreach (var (record, _, _) in Durable.Where(each => IsMissing(each.Record)))
            world.Fail("AcknowledgedRecordsSurvive", $"{record} is gone");
        foreach (
            var (record, _) in _lastRead.Where(each =>
                IsMissing(each.Key) && !LossesOf(each.Key).Any(loss => loss.SettledAt >= each.Value)
            )
        )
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

        bool IsMissing(Record record) => !stored.Contains(record) && !log.Trimmed.Contains(record.Value);

        static int NumberOf(Record record) =>
            int.Parse(
                record.Value.AsSpan(record.Value.LastIndexOf('/') + 1),
                System.Globalization.CultureInfo.InvariantCulture
            );
    }

    private IEnumerable<Loss> LossesOf(Record record) =>
        losses.Of(record.Partition).Where(loss => loss.From <= record.Offset);
}
