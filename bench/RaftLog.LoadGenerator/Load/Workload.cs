using RaftLog.LoadGenerator.Transactions;

namespace RaftLog.LoadGenerator.Load;

/// <summary>The kind of load.</summary>
internal enum Driver
{
    /// <summary>Confluent.Kafka at maximum throughput.</summary>
    Client,

    /// <summary>
    /// Confluent.Kafka at a fixed rate, without linger; a consumer measures from the intended send time.
    /// </summary>
    OpenLoop,

    /// <summary>Like <see cref="OpenLoop"/>, with linger, while one broker is killed.</summary>
    Failover,

    /// <summary>Like <see cref="Client"/>, at half of the slower system's maximum.</summary>
    Steady,

    /// <summary>Prebuilt batches over plain sockets, at maximum throughput.</summary>
    Raw,

    /// <summary>One record, over a plain socket, then the next when it is acknowledged.</summary>
    OneInFlight,

    /// <summary>One transaction after the other, over plain sockets.</summary>
    Transactions,

    /// <summary>Repeatedly reads existing records.</summary>
    CatchUp,

    /// <summary>Batches at a fixed rate, and several consumers that each read all of them.</summary>
    FanOut,

    /// <summary>Entries of one record, proposed to a Raft group inside its process.</summary>
    Entries,

    /// <summary>Writes with fdatasync to plain files, as much as three replicas write.</summary>
    Files,
}

/// <summary>The load parameters of a run.</summary>
internal sealed record Workload
{
    internal required Driver Driver { get; init; }

    /// <summary>Bytes of each record's value.</summary>
    internal int RecordBytes { get; init; } = 1024;

    internal int Partitions { get; init; } = 16;

    /// <summary>Topic config overrides, which set the run's durability.</summary>
    internal IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>The label of that durability level in the tables.</summary>
    internal string Level { get; init; } = "as shipped";

    /// <summary>False for acks=1, which <see cref="Driver.Client"/> and the raw producers support.</summary>
    internal bool AcksAll { get; init; } = true;

    /// <summary>The linger time for <see cref="Driver.Client"/> and <see cref="Driver.Failover"/>.</summary>
    internal int LingerMs { get; init; } = 2;

    /// <summary>The largest batch.</summary>
    internal int BatchBytes { get; init; } = 1 << 20;

    /// <summary>Connections across all brokers, for <see cref="Driver.Raw"/>.</summary>
    internal int Connections { get; init; } = 8;

    /// <summary>In-flight requests per connection, for <see cref="Driver.Raw"/>.</summary>
    internal int InFlight { get; init; } = 4;

    /// <summary>Records per second at fixed intervals.</summary>
    internal int RatePerSecond { get; init; } = 1000;

    /// <summary>The records per second of a second client with a topic of its own; 0 for no such client.</summary>
    internal int NeighbourRate { get; init; }

    /// <summary>The consumer count for <see cref="Driver.FanOut"/>.</summary>
    internal int Consumers { get; init; } = 1;

    /// <summary>
    /// The time that <see cref="Driver.CatchUp"/> adds to each fetch. It stands for the network's delay.
    /// </summary>
    internal TimeSpan RoundTrip { get; init; }

    /// <summary>The producer count for <see cref="Driver.Transactions"/> and <see cref="Driver.OpenLoop"/>.</summary>
    internal int Producers { get; init; } = 1;

    /// <summary>The transaction protocol version: 2 like Kafka's Java client (KIP-890), 1 like librdkafka.</summary>
    internal int TransactionProtocol { get; init; } = 2;

    /// <summary>How long the measured part lasts, unless <see cref="BytesMax"/> ends it before.</summary>
    internal TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(5);

    internal TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>The limit on value bytes in the measured phase.</summary>
    internal long BytesMax { get; init; } = long.MaxValue;

    /// <summary>The workload's name without its durability. Runs of one family share a table and a chart.</summary>
    internal string Family
    {
        get
        {
            var size = RecordBytes % 1024 == 0 ? $"{RecordBytes / 1024} KiB" : $"{RecordBytes} B";
            var batch = BatchBytes >= 1 << 20 ? $"{BatchBytes >> 20} MiB" : $"{BatchBytes >> 10} KiB";
            var partitions = Partitions == 1 ? "1 partition" : $"{Partitions} partitions";
            var producers = Producers == 1 ? "1 producer" : $"{Producers} producers";
            var neighbour = NeighbourRate > 0 ? $", beside {NeighbourRate} records/s" : "";
            return Driver switch
            {
                Driver.Client => $"{size}, {partitions}, linger {LingerMs}, batches up to {batch}{neighbour}",
                Driver.Steady => $"{size}, {partitions}, linger {LingerMs}, at half of the maximum",
                Driver.Files => "appends with fdatasync, a third of the rate",
                Driver.OpenLoop => $"{size} without linger at {RatePerSecond}/s, {partitions}, {producers}, end to end",
                Driver.Failover => $"{size} at {RatePerSecond}/s, {partitions}, end to end, kill -9 of one broker",
                Driver.Raw =>
                    $"{size}, {partitions}, raw, batches of {batch}, {Connections} connections x {InFlight}{neighbour}",
                Driver.OneInFlight => $"{size}, one in flight, raw",
                Driver.Transactions =>
                    $"transactions of {TransactionLoad.RecordsOfTransaction} x {size}, {partitions}, {producers}, protocol {TransactionProtocol}, raw",
                Driver.CatchUp when RoundTrip > TimeSpan.Zero =>
                    $"{size}, {partitions}, catching up from {RoundTrip.TotalMilliseconds} ms away, raw",
                Driver.CatchUp => $"{size}, {partitions}, catching up, raw",
                Driver.FanOut =>
                    $"{size} at {RatePerSecond}/s in batches of {batch}, {partitions}, {Consumers} consumer{(Consumers == 1 ? "" : "s")}, raw",
                _ => $"{size} entries, {InFlight} outstanding",
            };
        }
    }

    /// <summary>Runs with the same name and system are rounds of one measurement.</summary>
    internal string Name => $"{Family}, {Promise}";

    /// <summary>The durability of an acknowledged record, which tells the runs of one family apart.</summary>
    internal string Promise => AcksAll ? Level : $"{Level}, acks=1";
}
