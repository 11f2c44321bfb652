using System.Text;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// Sends records on as <c>raftlog queue redrive</c> sends dead letters, with its progress in the real
/// <see cref="FinishedLetters"/>. Where the command would fail, the operator resets the group as advised.
/// </summary>
internal sealed class Redrive(KafkaClient client, string group, IdempotentProducer output, Ledger ledger)
{
    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(5);

    internal async Task RunAsync(IReadOnlyList<TopicPartition> partitions)
    {
        while (true)
        {
            foreach (var partition in partitions)
                await RedriveAsync(partition);
            await client.Time.DelayAsync(client.World.RandomTime(500, 3000));
        }
    }

    private static uint ChecksumOf(Record record) => Crc32C.Compute(Encoding.UTF8.GetBytes(record.Value));

    private async Task RedriveAsync(TopicPartition partition)
    {
        var stored = await new AdminClient(client).FetchOffsetAsync(group, partition);
        var finished = FinishedLetters.FromCommit(stored.CommittedOffset, stored.Metadata);
        foreach (var sent in finished.Sent)
        {
            var reader = new PartitionReader(client, new(sent.Topic, sent.Partition), sent.Offset)
            {
                ReadsCommitted = false,
            };
            if (await reader.ReadAsync(ReadTimeMax, sent.Offset + 1) is not { } records)
                return;
            var found = records.FindAll(record => record.Offset == sent.Offset);
            if (sent.IsLost(sent.Offset + found.Count, found is [var record] ? ChecksumOf(record) : null))
            {
                client.World.Count("redrive reset", $"{partition}");
                finished = new FinishedLetters();
            }
        }

        var start = finished.FirstUnfinished > 0 ? finished.FirstUnfinished : PartitionReader.Earliest;
        if (await new PartitionReader(client, partition, start).ReadAsync(ReadTimeMax) is { } letters)
            await SendAsync(partition, letters.FindAll(letter => !finished.Contains(letter.Offset)), finished);
    }

    private async Task SendAsync(TopicPartition partition, List<Record> letters, FinishedLetters finished)
    {
        if (letters.Count == 0)
            return;
        finished.Add(0, letters[0].Offset);

        // A run with a selection leaves gaps, which the metadata must list.
        letters = letters[(client.World.Random.Chance(0.5) ? 0 : letters.Count / 2)..];
        var last = await output.WriteOutputsAsync(letters);
        ledger.Groups.Delivered(group, letters);
        finished.Add(letters[0].Offset, letters[^1].Offset + 1);
        finished.AddSent(new(last.Partition.Topic, last.Partition.Partition, last.Offset, ChecksumOf(last)));
        var (offset, metadata) = finished.ToCommit();
        await new AdminClient(client).CommitAsync(group, partition, offset, metadata);
    }
}
