using RaftLog.Client;
using RaftLog.Primitives;

namespace RaftLog.Chaos.Queues;

/// <summary>A replicated topic and a share group of the same name.</summary>
internal sealed class TestQueue(RaftLogClient client, string name)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    internal string Name => name;

    internal string DeadLetters => $"dlq.{name}";

    internal async Task CreateAsync(int partitions, params (string, string)[] configs)
    {
        await client.Admin.AlterGroupConfigAsync(
            name,
            new Dictionary<string, string?>
            {
                ["share.auto.offset.reset"] = "earliest",
                ["errors.deadletterqueue.topic.name"] = DeadLetters,
                ["errors.deadletterqueue.copy.record.enable"] = "true",
            }
        );
        await client.Admin.CreateTopicAsync(
            new(name)
            {
                Partitions = partitions,
                ReplicationFactor = 3,
                Config = configs.Append(("raftlog.share.scheduling.enable", "true")).ToDictionary(),
            }
        );
    }

    /// <summary>Gives the group its positions before a worker runs.</summary>
    internal Task StartAtBeginningAsync(int partitions) =>
        client.Admin.AlterShareOffsetsAsync(
            name,
            Enumerable.Range(0, partitions).ToDictionary(p => new TopicPartition(name, p), static _ => 0L)
        );

    internal Task CreateDeadLettersAsync() =>
        client.Admin.CreateTopicAsync(
            new(DeadLetters) { ReplicationFactor = 3, Config = { ["errors.deadletterqueue.group.enable"] = "true" } },
            ifNotExists: true
        );

    internal async Task SendAsync(IEnumerable<int> numbers, Func<int, DateTimeOffset>? dueTime = null)
    {
        await using var producer = client.CreateProducer<int, int>();
        foreach (var number in numbers)
            await producer.EnqueueAsync(
                name,
                number,
                number,
                new() { Headers = dueTime is null ? null : [RecordHeaders.DeliverAt(dueTime(number))] }
            );
        await producer.FlushAsync();
    }

    internal async Task<List<int>> ReadLettersAsync()
    {
        await using var reader = client.CreateReader<int, int>(DeadLetters);
        return await reader
            .ReadAsync(Position.Earliest, Position.End)
            .Select(static letter => letter.Value)
            .ToListAsync();
    }

    internal Task<bool> UntilAsync(int partitions, Func<ShareOffset, bool> holds, Action? meanwhile = null) =>
        Polling.UntilAsync(
            async () =>
            {
                meanwhile?.Invoke();
                return (await client.Admin.ListShareOffsetsAsync(name)).Values.Count(holds) >= partitions;
            },
            WaitMax
        );

    internal Task<bool> UntilTrimmedAsync() =>
        Polling.UntilAsync(
            async () =>
                (await client.Admin.ListOffsetsAsync(name, Position.Earliest)).Values.All(static start => start > 0),
            WaitMax
        );
}
