using System.Globalization;
using RaftLog.LoadGenerator.Transactions;

namespace RaftLog.LoadGenerator.Load;

/// <summary>What drives a run.</summary>
internal enum Driver
{
    /// <summary>Confluent.Kafka, as many records as the system takes.</summary>
    Client,

    /// <summary>
    /// Confluent.Kafka at a fixed rate, one record per request; a consumer measures from the intended send time.
    /// </summary>
    OpenLoop,

    /// <summary>Like <see cref="OpenLoop"/>, with batching, while one broker is killed.</summary>
    Failover,

    /// <summary>Batches made before the run, over plain sockets, as many as the system takes.</summary>
    Raw,

    /// <summary>One record, over a plain socket, then the next when it is acknowledged.</summary>
    OneInFlight,

    /// <summary>One transaction after the other, over plain sockets.</summary>
    Transactions,

    /// <summary>Reads what has been written, again and again.</summary>
    CatchUp,

    /// <summary>Batches at a fixed rate, and several consumers that each read all of them.</summary>
    FanOut,

    /// <summary>Entries of one record, proposed to a Raft group inside its process.</summary>
    Entries,

    /// <summary>Nothing at all: what partitions cost by being there.</summary>
    Idle,
}

/// <summary>What a run does to a system.</summary>
internal sealed record Workload
{
    internal required Driver Driver { get; init; }

    /// <summary>Bytes of each record's value.</summary>
    internal int RecordBytes { get; init; } = 1024;

    internal int Partitions { get; init; } = 16;

    /// <summary>1, or -1 for all.</summary>
    internal short Acks { get; init; } = -1;

    /// <summary>Topic configs beside the system's defaults: what the run says about durability.</summary>
    internal IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>How the tables call that durability.</summary>
    internal string Level { get; init; } = "as shipped";

    /// <summary>Of <see cref="Driver.Client"/> and <see cref="Driver.Failover"/>.</summary>
    internal int LingerMs { get; init; } = 2;

    /// <summary>The largest batch.</summary>
    internal int BatchBytes { get; init; } = 1 << 20;

    /// <summary>Of <see cref="Driver.Raw"/>: over all brokers.</summary>
    internal int Connections { get; init; } = 8;

    /// <summary>Of <see cref="Driver.Raw"/>: requests under way on each connection.</summary>
    internal int InFlight { get; init; } = 4;

    /// <summary>Records per second at fixed intervals.</summary>
    internal int RatePerSecond { get; init; } = 1000;

    /// <summary>Of <see cref="Driver.FanOut"/>.</summary>
    internal int Consumers { get; init; } = 1;

    /// <summary>Of <see cref="Driver.Transactions"/>.</summary>
    internal int Producers { get; init; } = 1;

    /// <summary>Likewise: 2 as Kafka's Java client speaks it (KIP-890), 1 as librdkafka does.</summary>
    internal int TransactionProtocol { get; init; } = 2;

    /// <summary>How long the measured part lasts, unless <see cref="BytesMax"/> ends it before.</summary>
    internal TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(5);

    internal TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Of values in the measured part: more than this and memory, not the system, is measured.</summary>
    internal long BytesMax { get; init; } = 1L << 30;

    /// <summary>
    /// What is done, whatever the system promises for it: runs of one family stand in one table and one picture.
    /// </summary>
    internal string Family
    {
        get
        {
            var size = RecordBytes % 1024 == 0 ? $"{RecordBytes / 1024} KiB" : $"{RecordBytes} B";
            var batch = BatchBytes >= 1 << 20 ? $"{BatchBytes >> 20} MiB" : $"{BatchBytes >> 10} KiB";
            var partitions = Partitions == 1 ? "1 partition" : $"{Partitions} partitions";
            return Driver switch
            {
                Driver.Client => $"{size}, {partitions}, linger {LingerMs}, batches up to {batch}",
                Driver.OpenLoop => $"{size} unbatched at {RatePerSecond}/s, {partitions}, end to end",
                Driver.Failover => $"{size} at {RatePerSecond}/s, {partitions}, end to end, kill -9 of one broker",
                Driver.Raw => $"{size}, {partitions}, raw, batches of {batch}, {Connections} connections x {InFlight}",
                Driver.OneInFlight => $"{size}, one in flight, raw",
                Driver.Transactions =>
                    $"transactions of {TransactionLoad.RecordsOfTransaction} x {size}, {partitions}, {Producers} producer{(Producers == 1 ? "" : "s")}, protocol {TransactionProtocol}, raw",
                Driver.CatchUp => $"{size}, {partitions}, catching up, raw",
                Driver.FanOut =>
                    $"{size} at {RatePerSecond}/s in batches of {batch}, {partitions}, {Consumers} consumer{(Consumers == 1 ? "" : "s")}, raw",
                Driver.Entries => $"{size} entries, {InFlight} outstanding",
                _ => $"{partitions}, idle",
            };
        }
    }

    /// <summary>What the system promises: acknowledgements and their durability.</summary>
    internal string Promise => Acks == -1 ? Level : string.Create(CultureInfo.InvariantCulture, $"acks={Acks}");

    /// <summary>Runs of one name against one system are rounds of one thing.</summary>
    internal string Name => $"{Family}, {Promise}";
}
