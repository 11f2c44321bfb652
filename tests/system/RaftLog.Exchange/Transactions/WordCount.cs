using Confluent.Kafka;

namespace RaftLog.Exchange.Transactions;

/// <summary>
/// A <see cref="WordCounter"/> is killed with SIGKILL during an open transaction, and another starts in an empty
/// directory. A read_committed consumer sees each word's count rise in steps of one, from 1 to its true count.
/// </summary>
internal static class WordCount
{
    private static readonly string[] Words = ["leader", "follower", "term", "vote", "log", "entry", "commit", "quorum"];

    internal static async Task RunAsync(Broker broker)
    {
        await broker.CreateTopicAsync(WordCounter.Sentences, partitions: 2);
        await broker.CreateTopicAsync(WordCounter.Counts);
        using var producer = broker.Producer();
        var (random, written) = (new Random(1), new List<string>());
        var work = Directory.CreateTempSubdirectory("raftlog-words-");
        try
        {
            var trapped = work.CreateSubdirectory("first").FullName;
            await File.WriteAllTextAsync(Path.Combine(trapped, WordCounter.Trap), "");
            using (var first = Start(trapped))
            {
                await WriteAsync(Sentences());
                ExpectCounts(broker, written);
                await WriteAsync([.. Sentences(), [.. Words, WordCounter.Trap]]);
                await first.ExpectAsync(WordCounter.Trap);
                _ = broker
                    .Follow(WordCounter.Counts, IsolationLevel.ReadUncommitted)
                    .First(static count => count?.Key == WordCounter.Trap);
            }

            using var second = Start(work.CreateSubdirectory("second").FullName);
            await WriteAsync(Sentences());
            ExpectCounts(broker, written);

            // Sentinel records: any duplicate counts at the end would arrive before these.
            await WriteAsync([
                ["end"],
                ["end"],
            ]);
            ExpectCounts(broker, written);
        }
        finally
        {
            work.Delete(recursive: true);
        }

        ExpectedOutput Start(string folder) =>
            new("Streamiz", Programs.Self, WordCounter.Mode, broker.Bootstrap, folder);

        string[][] Sentences() => [.. Enumerable.Range(0, 100).Select(_ => random.GetItems(Words, 5))];

        Task WriteAsync(string[][] sentences)
        {
            written.AddRange(sentences.SelectMany(static words => words));
            return Task.WhenAll(
                sentences.Select(
                    (words, i) =>
                        producer.ProduceAsync(
                            new TopicPartition(WordCounter.Sentences, i % 2),
                            new Message<string, string?> { Key = $"{i}", Value = string.Join(' ', words) }
                        )
                )
            );
        }
    }

    private static void ExpectCounts(Broker broker, List<string> written)
    {
        var totals = written.CountBy(static word => word).ToDictionary();
        var seen = new Dictionary<string, int>();
        foreach (
            var count in broker
                .Follow(WordCounter.Counts, IsolationLevel.ReadCommitted)
                .OfType<Line>()
                .Take(written.Count)
        )
        {
            var due = seen[count.Key] = seen.GetValueOrDefault(count.Key) + 1;
            if (count.Value != $"{due}" || due > totals[count.Key])
                throw new InvalidOperationException($"{count} is count {due} of {totals[count.Key]}");
        }
    }
}
