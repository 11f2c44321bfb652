using System.Text;
using System.Text.RegularExpressions;
using Confluent.Kafka;

namespace RaftLog.Exchange.Transactions;

/// <summary>
/// Uses Kafka's tools to find and abort a transaction that blocks a partition, and to set the transaction protocol
/// version.
/// </summary>
internal sealed class TransactionTools(Broker broker, Checks checks)
{
    private const string Topic = "held";
    private const string Features = "FeatureCommand";
    private const string Transactions = "TransactionsCommand";

    internal async Task RunAsync()
    {
        await broker.CreateTopicAsync(Topic);
        using var plain = broker.Producer();
        using var slow = broker.Producer("slow");
        var before = await Line.WriteAsync(plain, Topic, [0, 1, 2], "before");
        slow.BeginTransaction();
        await Line.WriteAsync(slow, Topic, [0, 1], "open");
        var behind = await Line.WriteAsync(plain, Topic, [0], "behind");

        await checks.RunAsync("kafka-transactions list", () =>
            ExpectAsync(Transactions, "list", @"\nslow\s+\d+\s+\d+\s+Ongoing")
        );
        await checks.RunAsync("kafka-transactions describe", () =>
            ExpectAsync(
                Transactions,
                "describe --transactional-id slow",
                @"\sslow\s+\d+\s+\d+\s+Ongoing\s+600000\s+\d{13}\s+\d+\s+held-0"
            )
        );
        await checks.RunAsync(
            "kafka-transactions describe-producers: last sequence, its time, and where the transaction starts",
            () => ExpectAsync(Transactions, $"describe-producers --topic {Topic} --partition 0", @"\s1\s+\d{13}\s+3\s")
        );
        await checks.RunAsync(
            "kafka-transactions find-hanging: one that its coordinator knows does not hang, however old",
            () =>
                ExpectAsync(
                    Transactions,
                    "find-hanging --broker-id 1 --max-transaction-timeout 0",
                    @"\ATopic\s.*StartOffset.*\n\z"
                )
        );
        await checks.RunAsync("kafka-transactions abort lets readers go on", async () =>
        {
            ExpectReadable(before);
            await ExpectAsync(Transactions, $"abort --topic {Topic} --partition 0 --start-offset 3", @"\A\z");
            ExpectReadable([.. before, .. behind]);
        });
        await checks.RunAsync(
            "kafka-features: transaction.version is 2, and is upgraded to that again from 1",
            async () =>
            {
                await ExpectLevelAsync(2);
                await ExpectAsync(Features, "downgrade --feature transaction.version=1", "was downgraded to 1");
                await ExpectLevelAsync(1);
                await ExpectAsync(Features, "upgrade --feature transaction.version=2", "was upgraded to 2");
                await ExpectLevelAsync(2);
            }
        );
    }

    private Task ExpectLevelAsync(int level) =>
        ExpectAsync(
            Features,
            "describe",
            $@"transaction\.version\s.*SupportedMaxVersion: 2\s+FinalizedVersionLevel: {level}"
        );

    private async Task ExpectAsync(string tool, string arguments, string pattern)
    {
        var output = Encoding.UTF8.GetString(
            await Tool.RunAsync(Tool.OfKafka(tool, broker.Bootstrap, arguments.Split(' ')))
        );
        if (!Regex.IsMatch(output, pattern))
            throw new InvalidOperationException($"no /{pattern}/ in: {output}");
    }

    private void ExpectReadable(Line[] expected)
    {
        var found = broker.ReadToEnd(Topic, IsolationLevel.ReadCommitted);
        if (!found.SequenceEqual(expected))
            throw new InvalidOperationException(
                $"{expected.Length} records should be readable, not: {string.Join(", ", found)}"
            );
    }
}
