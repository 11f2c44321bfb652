using System.Globalization;
using RaftLog.Records;
using RaftLog.Server.CoordinatorRuntime.Shares;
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

            string? Header(string name) => letter.Headers.GetText(LetterHeaders.Prefix + name);
        }
    }

    internal async Task SendAsync(int count)
    {
        await using var producer = client.CreateProducer(
            new ProducerOptions<byte[]?, byte[]?> { Compression = CompressionCodec.Gzip }
        );
        var (skipped, firstReason) = (0, default(string));
        await foreach (var chunk in ReadAsync().Take(count).Chunk(LettersPerCommit))
        {
            List<(RawRecord Letter, RawRecord Record, TopicPartition Source, Task<string?> Refusal)> sends = [];
            Dictionary<TopicPartition, long> progress = [];
            foreach (var (letter, source, offset) in chunk)
            {
                progress[new(topic, letter.Partition)] = letter.Offset + 1;
                if (
                    (letter is { Key: null, Value: null } ? await FindOriginalAsync(source, offset) : letter) is
                    { } record
                )
                    sends.Add((letter, record, source, TrySendAsync(producer, record, source)));
                else
                    Skip(
                        letter,
                        "has no copy of its record (errors.deadletterqueue.copy.record.enable), and the original is no longer in its topic."
                    );
            }

            // A broker refuses whole batches, so each refused record gets a second attempt alone.
            await Task.WhenAll(sends.Select(static send => send.Refusal));
            foreach (var (letter, record, source, refusal) in sends)
            {
                if (await refusal is not null && await TrySendAsync(producer, record, source) is { } reason)
                    Skip(letter, $"was refused: {reason}");
            }

            await client.Admin.AlterGroupOffsetsAsync(ProgressGroup, progress, run.Token);
        }

        if (firstReason is not null)
            throw new CliException(
                ExitCode.Failed,
                $"{skipped} of {count} dead letters were skipped; the others were sent back.",
                firstReason,
                $"The letters remain in {topic}. To try them again, move the group {ProgressGroup} back with raftlog group seek."
            );

        void Skip(RawRecord letter, string reason)
        {
            skipped++;
            firstReason ??= $"The letter at offset {letter.Offset} of {topic}-{letter.Partition} {reason}";
        }
    }

    /// <returns>The reason if the topic does not accept this record, otherwise null.</returns>
    private async Task<string?> TrySendAsync(
        Producer<byte[]?, byte[]?> producer,
        RawRecord record,
        TopicPartition source
    )
    {
        var headers = record.Headers.Where(static header =>
            !header.Key.StartsWith(LetterHeaders.Prefix, StringComparison.Ordinal)
        );
        try
        {
            await producer.SendAsync(
                source.Topic,
                record.Key,
                record.Value,
                new RecordOptions { Partition = source.Partition, Headers = [.. headers] },
                run.Token
            );
            return null;
        }
        catch (RaftLogException e)
            when (e.ErrorCode is ErrorCode.InvalidRecord or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            return e.Message;
        }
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
