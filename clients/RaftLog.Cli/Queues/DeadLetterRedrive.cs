using System.Globalization;
using RaftLog.Records;
using static RaftLog.Server.CoordinatorRuntime.Shares.DeadLetterBatches;
using RawRecord = RaftLog.Client.ConsumedRecord<byte[], byte[]>;

namespace RaftLog.Cli.Queues;

/// <summary>
/// Sends the dead letters that exist now back to their partitions. Letters that fail again meanwhile are left for the
/// next run. Progress is committed after the records are acknowledged, so an interrupted run may repeat some letters.
/// </summary>
internal sealed class DeadLetterRedrive(Invocation run, RaftLogClient client, string group, string topic)
{
    private const int LettersPerCommit = 200;

    private Position _from = Position.Earliest;
    private Position _until = Position.End;
    private HashSet<TopicPartition> _sources = [];

    private string ProgressGroup => $"{group}.redrive";

    internal static async Task<DeadLetterRedrive> PlanAsync(
        Invocation run,
        RaftLogClient client,
        string group,
        string topic
    )
    {
        var (redrive, admin) = (new DeadLetterRedrive(run, client, group, topic), client.Admin);
        var sent = await admin.ListGroupOffsetsAsync(redrive.ProgressGroup, run.Token);
        var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, run.Token);
        redrive._from = Position.AtOffsets(
            starts.ToDictionary(static p => p.Key, p => Math.Max(p.Value, sent.GetValueOrDefault(new(topic, p.Key))))
        );
        redrive._until = Position.AtOffsets(await admin.ListOffsetsAsync(topic, Position.End, run.Token));
        redrive._sources = [.. (await admin.ListShareOffsetsAsync(group, run.Token)).Keys];
        return redrive;
    }

    /// <summary>
    /// Returns the group's unsent letters. Their headers are data, so they may only name the group's own partitions.
    /// </summary>
    internal async IAsyncEnumerable<(RawRecord Letter, TopicPartition Source, long Offset)> ReadAsync()
    {
        await using var reader = client.CreateReader<byte[], byte[]>(topic);
        await foreach (var letter in reader.ReadAsync(_from, _until, run.Token))
        {
            if (
                Header("group") == group
                && int.TryParse(Header("partition"), CultureInfo.InvariantCulture, out var partition)
                && long.TryParse(Header("offset"), NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                && _sources.TryGetValue(new(Header("topic") ?? "", partition), out var source)
            )
                yield return (letter, source, offset);

            string? Header(string name) => letter.Headers.GetText(HeaderPrefix + name);
        }
    }

    internal async Task SendAsync(int count)
    {
        await using var producer = client.CreateProducer(
            new ProducerOptions<byte[]?, byte[]?> { Compression = CompressionCodec.Lz4 }
        );
        var missing = 0;
        await foreach (var chunk in ReadAsync().Take(count).Chunk(LettersPerCommit))
        {
            List<Task> sends = [];
            Dictionary<TopicPartition, long> progress = [];
            foreach (var (letter, source, offset) in chunk)
            {
                progress[new(topic, letter.Partition)] = letter.Offset + 1;
                if (
                    (letter is { Key: null, Value: null } ? await FindOriginalAsync(source, offset) : letter) is
                    { } record
                )
                    sends.Add(SendAsync(producer, record, source));
                else
                    missing++;
            }

            await Task.WhenAll(sends);
            await client.Admin.AlterGroupOffsetsAsync(ProgressGroup, progress, run.Token);
        }

        if (missing > 0)
            throw new CliException(
                ExitCode.Failed,
                $"{missing} of {count} dead letters were skipped; the others were sent back.",
                "They have no copy of their record, and the original is no longer in its topic.",
                "Set the group's errors.deadletterqueue.copy.record.enable to true."
            );
    }

    private async Task SendAsync(Producer<byte[]?, byte[]?> producer, RawRecord record, TopicPartition source)
    {
        var headers = record.Headers.Where(static header =>
            !header.Key.StartsWith(HeaderPrefix, StringComparison.Ordinal)
        );
        await producer.SendAsync(
            source.Topic,
            record.Key,
            record.Value,
            new RecordOptions { Partition = source.Partition, Headers = [.. headers] },
            run.Token
        );
    }

    private async Task<RawRecord?> FindOriginalAsync(TopicPartition source, long offset)
    {
        await using var reader = client.CreateReader(
            source.Topic,
            new ReaderOptions<byte[], byte[]> { Isolation = Isolation.ReadUncommitted }
        );
        try
        {
            await foreach (
                var record in reader.ReadAsync(
                    Position.AtOffsets(new Dictionary<int, long> { [source.Partition] = offset }),
                    Position.End,
                    run.Token
                )
            )
                return record.Offset == offset ? record : null;
            return null;
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            return null;
        }
    }
}
