using RaftLog.Client;
using RaftLog.Exchange;
using RaftLog.Exchange.Clients;
using RaftLog.Exchange.Transactions;
using RaftLog.Records;

if (args is ["transactions", var broker, var folder])
    return await TransactionChecks.RunAsync(broker, folder);
if (args is [ConfluentFollower.Mode, var followed, var name])
    return ConfluentFollower.Run(followed, name);
if (args is [ConfluentLogins.Mode, var authority])
    return await ConfluentLogins.RunAsync(authority);
if (args is [WordCounter.Mode, var counted, var state])
    return await WordCounter.RunAsync(counted, state);

// Checks that third-party clients read exactly the bytes that RaftLog.Client writes, and vice versa.
if (args.Length != 2)
{
    Console.Error.WriteLine(
        "usage: RaftLog.Exchange [transactions] BOOTSTRAP SCRIPTS, where SCRIPTS is the folder tests/system/interop"
    );
    return 2;
}

var (bootstrap, scripts) = (args[0], args[1]);
var checks = new Checks();
await using var client = new RaftLogClient(Login.Managed(bootstrap));
var ours = new ManagedClient(client);
CompressionCodec[] all = Enum.GetValues<CompressionCodec>();
var lacksPython = Tool.Succeeds("/usr/bin/python3", "-c", "import kafka, snappy, lz4, zstandard")
    ? null
    : "Python or one of its modules is not installed";
ExchangeClient[] others =
[
    new ConfluentClient(bootstrap),
    new KcatClient(bootstrap),
    new JavaClient(bootstrap),
    new ScriptClient(
        "kafka-python",
        lacksPython,
        bootstrap,
        all,
        "/usr/bin/python3",
        Path.Combine(scripts, "exchange.py")
    ),
    new ScriptClient(
        "kafkajs",
        Tool.LacksKafkaJs(scripts),
        bootstrap,
        all[..2],
        "node",
        Path.Combine(scripts, "kafkajs", "exchange.js")
    ),
];
foreach (var other in others)
{
    if (other.Lacks is { } why)
    {
        checks.Skip($"{other.Name} and RaftLog.Client", why, needsKafka: other is JavaClient);
        continue;
    }

    foreach (var codec in other.Codecs)
    {
        await ExchangeAsync(ours, other, codec, other.Records);
        await ExchangeAsync(other, ours, codec, other.Records);
    }
}

return checks.Close();

Task ExchangeAsync(
    ExchangeClient writer,
    ExchangeClient reader,
    CompressionCodec codec,
    IReadOnlyList<ExchangedRecord> records
) => checks.RunAsync($"{reader.Name} reads what {writer.Name} writes, {codec}", async () =>
    {
        var topic = $"exchange-{Guid.NewGuid():N}";
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 });
        await writer.WriteAsync(topic, codec, records);
        var read = await reader.ReadAsync(topic, records.Count);
        if (!writer.SetsTimestamps)
            (records, read) = (WithoutTime(records), WithoutTime(read));
        if (read.Count != records.Count)
            throw new InvalidOperationException($"{read.Count} records instead of {records.Count}");
        foreach (
            var (found, expected) in read.Select(static r => r.ToJson()).Zip(records.Select(static r => r.ToJson()))
        )
        {
            if (found != expected)
                throw new InvalidOperationException($"{found} instead of {expected}");
        }
    });

static List<ExchangedRecord> WithoutTime(IEnumerable<ExchangedRecord> records) =>
    [.. records.Select(static r => r with { Timestamp = null })];
