using System.Collections.Immutable;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;

namespace RaftLog.ClusterSimulator.Backups;

/// <summary>An acknowledged record. Its id is unique among all clusters, and travels in its timestamp.</summary>
internal sealed record ModelRecord(int Id, Offset Offset, int Key, bool IsTombstone);

/// <summary>The records that one history of a partition has acknowledged, and its log start offset.</summary>
internal sealed record PartitionLedger(ImmutableList<ModelRecord> Records, Offset Start);

/// <summary>The records that a consumer gets from a partition, and the lost objects that it has passed over.</summary>
internal sealed record Reading(Offset Start, List<ModelRecord> Records, List<RemoteObject> Lost, bool IsCompacted);

/// <summary>Writes and reads records, and knows for each record all records that preceded it in its history.</summary>
internal sealed class RecordHistories(DeterministicRandom random)
{
    private const int Keys = 6;

    private static readonly long EpochMs = World.Epoch.ToUnixTimeMilliseconds();

    /// <summary>Outlasts a failure that the broker has cached during an outage of the store.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly List<ImmutableList<ModelRecord>> _histories = [];
    private readonly HashSet<ModelRecord> _givenUp = [];

    /// <summary>
    /// Writes a batch. Its last record is no tombstone, so compaction leaves a record that names the history.
    /// </summary>
    internal async Task WriteAsync(ModelCluster cluster, Partition partition)
    {
        var (ledger, end) = (cluster.Ledgers[partition.Id], partition.Status.HighWatermark);
        var (records, count) = (ledger.Records, 1 + random.Next(3));
        var batch = new RecordBatchBuilder(RecordBatchOptions.Plain);
        for (var i = 0; i < count; i++)
        {
            var record = new ModelRecord(
                _histories.Count,
                end + i,
                random.Next(Keys),
                i < count - 1 && random.Chance(0.3)
            );
            _histories.Add(records = records.Add(record));
            batch.Append(
                EpochMs + record.Id,
                new NullableBytes([(byte)record.Key]),
                record.IsTombstone ? NullableBytes.Null : new NullableBytes(new byte[random.Next(200)])
            );
        }

        var client = cluster.Admin.Client;
        var response = await client.CallAsync<ProduceResponse>(
            partition.Name,
            Batches.Produce(client, partition.Name, batch),
            9
        );
        if (response.Responses[0].PartitionResponses[0].BaseOffset != end.Value)
            throw new ViolationException(
                "RecordsStay",
                $"{partition.Name} does not continue at {end}: {response.Error()}"
            );
        cluster.Ledgers = cluster.Ledgers.SetItem(partition.Id, ledger with { Records = records });
    }

    /// <summary>Reads a partition as a consumer does.</summary>
    internal async Task<Reading> ReadAsync(ModelCluster cluster, Partition partition)
    {
        var reading = new Reading(partition.Status.LogStartOffset, [], [], partition.Settings.Compaction is not null);
        for (var next = reading.Start; next < partition.Status.HighWatermark; )
        {
            var records = await FetchAsync(cluster, partition, next);
            if (records is null && !cluster.FindLost(partition, next).Any())
            {
                await cluster.Bucket.World.DelayAsync(RetryDelay);
                records = await FetchAsync(cluster, partition, next);
            }

            if (records is not var (found, end))
            {
                reading.Lost.Add(
                    cluster.FindLost(partition, next).FirstOrDefault()
                        ?? throw new ViolationException(
                            "RecordsStay",
                            $"{cluster.Name} cannot read offset {next} of {partition.Name}: {cluster.Admin.Client.LastError}"
                        )
                );

                // The later blocks of a corrupt object can be intact, and name the history.
                next += 1;
                continue;
            }

            reading.Records.AddRange(
                found.Select(each =>
                    _histories[(int)(each.TimestampMs - EpochMs)][^1] with
                    {
                        Offset = new(each.Offset),
                    }
                )
            );
            next = end;
        }

        return reading;
    }

    /// <summary>Returns the history that ends with the last record of a reading.</summary>
    internal PartitionLedger HistoryOf(Reading reading) =>
        new(reading.Records is [.., var last] ? _histories[last.Id] : [], reading.Start);

    /// <summary>Notes records whose loss the operator has accepted.</summary>
    internal void GiveUp(IEnumerable<ModelRecord> records) => _givenUp.UnionWith(records);

    /// <summary>Returns the records that a reading must have, and lacks outside its lost objects.</summary>
    internal IEnumerable<ModelRecord> FindMissing(PartitionLedger ledger, Reading reading)
    {
        var needed = reading.IsCompacted
            ? ledger
                .Records.GroupBy(static each => each.Key, static (_, records) => records.Last())
                .Where(last => !last.IsTombstone || reading.Records.Exists(each => each.Key == last.Key))
            : ledger.Records.Where(each => each.Offset >= ledger.Start);
        return needed
            .Except(reading.Records)
            .Where(each =>
                !_givenUp.Contains(each) && !reading.Lost.Exists(row => row.Overlaps(each.Offset, each.Offset + 1))
            );
    }

    /// <summary>Checks that a reading has the records of a ledger, and no others.</summary>
    internal void Compare(string claim, string subject, PartitionLedger ledger, Reading reading)
    {
        if (reading.Records.Except(ledger.Records).FirstOrDefault() is { } foreign)
            throw new ViolationException(claim, $"{subject} has {foreign} of another history");
        if (FindMissing(ledger, reading).FirstOrDefault() is { } missing)
            throw new ViolationException(claim, $"{subject} lacks {missing}");
        if (reading.Start != ledger.Start)
            throw new ViolationException(claim, $"{subject} starts at {reading.Start} instead of {ledger.Start}");
    }

    /// <summary>Returns the next records and their end; null if the fetch does not advance.</summary>
    private static async Task<(List<Record> Records, Offset End)?> FetchAsync(
        ModelCluster cluster,
        Partition partition,
        Offset from
    )
    {
        var reader = new PartitionReader(cluster.Admin.Client, partition.Name, from.Value);
        var records = await reader.PollAsync();
        return reader.HighWatermark is not null && reader.Position > from.Value
            ? (records, new(reader.Position))
            : null;
    }
}
