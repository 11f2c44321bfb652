using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace RaftLog.Exchange.Transactions;

/// <summary>
/// Runs this program as an exactly-once Streamiz word count, with a repartition topic and an in-memory store backed by
/// a compacted changelog. Exits when stdin closes.
/// </summary>
internal static class WordCounter
{
    internal const string Mode = "count-words";
    internal const string Sentences = "sentences";
    internal const string Counts = "counts";

    /// <summary>
    /// If its directory has a file of this name, the application prints a notice and hangs right after sending this
    /// word's count.
    /// </summary>
    internal const string Trap = "trap";

    internal static async Task<int> RunAsync(string bootstrap, string folder)
    {
        using var logging = LoggerFactory.Create(static b =>
            b.SetMinimumLevel(LogLevel.Error).AddConsole(static c => c.LogToStandardErrorThreshold = LogLevel.Trace)
        );
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "word-count",
            BootstrapServers = bootstrap,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SessionTimeoutMs = 3000,
            HeartbeatIntervalMs = 300,

            // A successor in an empty directory has a different transactional id and does not fence its predecessor, so
            // the open transaction must time out.
            TransactionTimeoutMs = 10_000,
            StateDir = folder,
            Logger = logging,
        };
        var builder = new StreamBuilder();
        var counts = builder
            .Stream<string, string>(Sentences)
            .FlatMapValues<string>(static (sentence, _) => sentence.Split(' '))
            .GroupBy<string>(static (_, word, _) => word)
            .Count(InMemory.As<string, long, StringSerDes, Int64SerDes>("words"))
            .ToStream();
        counts.MapValues<string>(static (count, _) => $"{count}").To(Counts);
        counts.Foreach(
            (word, _, _) =>
            {
                if (word != Trap || !File.Exists(Path.Combine(folder, Trap)))
                    return;
                Console.WriteLine(Trap);
                Console.In.ReadToEnd();
            }
        );
        using var stream = new KafkaStream(builder.Build(), config);
        await stream.StartAsync();
        await Console.In.ReadToEndAsync();
        return 0;
    }
}
