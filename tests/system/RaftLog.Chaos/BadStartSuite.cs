using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Confluent.Kafka;

namespace RaftLog.Chaos;

/// <summary>
/// Tests startup failures, each on a fresh copy of a data directory. Expects the right exit code, one clear message and
/// unmodified data. Corruption in one partition is not fatal: the broker serves all other partitions and that
/// partition's intact records.
/// </summary>
internal sealed partial class BadStartSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Damaged = "damaged";
    private const string Healthy = "healthy";
    private const string Metadata = "__cluster_metadata-0";
    private const int Records = 3000;
    private const int BatchRecordsMax = 50;
    private const int EntryHeaderBytes = 64;
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ExitMax = TimeSpan.FromSeconds(60);

    private readonly string _work = Directory.CreateTempSubdirectory("raftlog-badstart-").FullName;
    private int _copies;

    private string Original => Path.Combine(_work, "original");

    internal async Task RunAsync()
    {
        try
        {
            await MakeOriginalAsync();
            await WrongConfigurationAsync();
            await UsedPortAsync();
            await SecondBrokerAsync();
            await RefusedDirectoriesAsync();
            await NewerFormatsAsync();
            await DamagedMetadataAsync();
            await DamagedPartitionsAsync();
            await RottenPartitionsAsync();
        }
        finally
        {
            Directory.Delete(_work, recursive: true);
        }
    }

    private async Task MakeOriginalAsync()
    {
        using var process = await BrokerProcess.StartAsync(
            broker,
            Original,
            0,
            "topicDefaults.segment.bytes=64KiB",
            "logging.level=warn"
        );
        foreach (var topic in (string[])[Damaged, Healthy])
        {
            using var producer = Producer(process.Bootstrap);
            for (long i = 0; i < Records; i++)
                producer.Produce(
                    new TopicPartition(topic, 0),
                    new Message<Null, string> { Value = AcknowledgedLog.ValueOf(i) }
                );
            producer.Flush(WaitMax);
        }

        process.Terminate();
        await process.WaitForExitAsync(WaitMax);
    }

    private async Task WrongConfigurationAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_work, "wrong")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "broker.yaml"),
            "node:\n  id: one\nlisteners:\n  - prot: 9092\n"
        );
        var run = await new ProcessCommand(broker) { WorkingDirectory = folder }.RunAsync(ExitMax);
        verdict.Check(
            "wrong broker.yaml: exit code 2, and each mistake with file, line and column",
            run.ExitCode == 2
                && Messages(run).Any(m => m.StartsWith("broker.yaml:2:3: ", StringComparison.Ordinal))
                && Messages(run).Any(m => m.StartsWith("broker.yaml:4:5: ", StringComparison.Ordinal))
                && Directory.GetFileSystemEntries(folder).Length == 1,
            $"exit code {run.ExitCode}, {string.Join(" | ", Messages(run))}"
        );
    }

    private async Task UsedPortAsync()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);
        var data = Copy();
        var run = await RunAsync(data, $"listeners.0.port={port}");
        JudgeRefusal("port in use", run, port);
        await JudgeServedAsync("after a start that met a used port", data, [Damaged, Healthy]);
    }

    private async Task SecondBrokerAsync()
    {
        var data = Copy();
        using var first = await BrokerProcess.StartAsync(broker, data, 0, "logging.level=warn");

        // A paused broker keeps its lock, and writes no files of its own, such as the disk probe.
        first.Pause();
        var before = FolderHashes.Of(data);
        var run = await RunAsync(data);
        JudgeRefusal("second broker on the same directory", run, "in use");
        JudgeUntouched("second broker on the same directory", before, data);
    }

    private async Task RefusedDirectoriesAsync()
    {
        await RefusedAsync("foreign node id", _ => { }, "node 1", "node.id=2");
        await RefusedAsync("foreign cluster id", _ => { }, "cluster", "cluster.id=AAAAAAAAAAAAAAAAAAAAAQ");
        await RefusedAsync(
            "meta.json with another node id in it",
            d => FileCorruption.Edit(d, "meta.json", t => NodeIdMember().Replace(t, "\"nodeId\": 7")),
            "meta.json"
        );
        await RefusedAsync("empty meta.json", d => FileCorruption.Cut(Path.Combine(d, "meta.json"), 0), "meta.json");
        await RefusedAsync(
            "meta.json cut in half",
            d => FileCorruption.Cut(Path.Combine(d, "meta.json"), 60),
            "meta.json"
        );
        await RefusedAsync("missing meta.json", d => File.Delete(Path.Combine(d, "meta.json")), "meta.json");
        await RefusedAsync(
            "state.journal with a flipped bit",
            d => FileCorruption.Flip(Path.Combine(d, "state.journal"), 64 + 40),
            "state.journal"
        );
        await RefusedAsync(
            "state.journal with a damaged header",
            d => FileCorruption.Flip(Path.Combine(d, "state.journal"), 10),
            "state.journal"
        );
        await RefusedAsync(
            "empty state.journal",
            d => FileCorruption.Cut(Path.Combine(d, "state.journal"), 0),
            "state.journal"
        );
        await RefusedAsync(
            "missing state.journal",
            d => File.Delete(Path.Combine(d, "state.journal")),
            "state.journal"
        );
        await ReadOnlyAsync();
    }

    /// <summary>A newer format is not corruption: the error must not advise deleting the data.</summary>
    private async Task NewerFormatsAsync()
    {
        await RefusedAsync(
            "newer meta.json",
            d => FileCorruption.Edit(d, "meta.json", t => FormatMember().Replace(t, "\"formatVersion\": 99")),
            "format 99"
        );
        await RefusedAsync(
            "newer state.journal",
            d => FileCorruption.Reversion(Path.Combine(d, "state.journal"), versionAt: 4, crcAt: 60, from: 0, to: 60),
            "format 99"
        );
        await RefusedAsync(
            "newer metadata log",
            d => FileCorruption.ReversionSegment(MetadataSegments(d)[^1]),
            "segment format 99"
        );
        await ClosedAsync("newer segment format", d => FileCorruption.ReversionSegment(Segments(d)[1]));

        // The checkpoint is only an optimization: without it, recovery reads more.
        var data = Copy();
        var checkpoint = new FileInfo(Path.Combine(data, "recovery.checkpoint"));
        var crcAt = (int)checkpoint.Length - 4;
        FileCorruption.Reversion(checkpoint.FullName, versionAt: 4, crcAt, from: 0, to: crcAt);
        await JudgeServedAsync("with a newer recovery.checkpoint", data, [Damaged, Healthy]);
    }

    /// <summary>
    /// Without the cluster metadata the broker cannot serve anything, and must not invent a replacement.
    /// </summary>
    private async Task DamagedMetadataAsync()
    {
        await RefusedAsync(
            "metadata log with a flipped bit",
            d => FileCorruption.Flip(MetadataSegments(d)[0], 128 + 100),
            Metadata
        );
        await RefusedAsync(
            "metadata log with a damaged header",
            d => FileCorruption.Flip(MetadataSegments(d)[0], 20),
            Metadata
        );
        await RefusedAsync("empty metadata log", d => FileCorruption.Cut(MetadataSegments(d)[0], 0), Metadata);
        await RefusedAsync(
            "missing metadata log",
            d => Directory.Delete(Path.Combine(d, Metadata), recursive: true),
            Metadata
        );
    }

    private async Task ReadOnlyAsync()
    {
        const UnixFileMode ReadOnly = UnixFileMode.UserRead | UnixFileMode.UserExecute;
        if (OperatingSystem.IsWindows() || Environment.UserName == "root")
        {
            verdict.Skip("read-only data directory", "nothing is read-only for root");
            return;
        }

        var data = Copy();
        var before = FolderHashes.Of(data);
        File.SetUnixFileMode(data, ReadOnly);
        var run = await RunAsync(data);
        File.SetUnixFileMode(data, ReadOnly | UnixFileMode.UserWrite);
        JudgeRefusal("read-only data directory", run, "write");
        JudgeUntouched("read-only data directory", before, data);
    }

    private async Task DamagedPartitionsAsync()
    {
        await DamagedAsync("sealed segment cut in half", d => FileCorruption.Cut(Segments(d)[1], 30_000));
        await DamagedAsync("empty sealed segment", d => FileCorruption.Cut(Segments(d)[1], 0));
        await DamagedAsync("missing sealed segment", d => File.Delete(Segments(d)[1]));
        await DamagedAsync("last segment cut below what a clean stop recorded", d =>
            FileCorruption.Cut(Segments(d)[^1], (int)(new FileInfo(Segments(d)[^1]).Length / 2))
        );
        await DamagedAsync("emptied last segment", d => FileCorruption.Cut(Segments(d)[^1], 0));
        await DamagedAsync("a flipped bit in the last segment after a clean stop", d =>
            FileCorruption.Flip(Segments(d)[^1], 128 + EntryHeaderBytes + 100)
        );
        await DamagedAsync("garbage header of the last segment", d =>
            FileCorruption.Overwrite(Segments(d)[^1], 0, 128)
        );
    }

    /// <summary>Sealed segments are not read at startup, so only a fetch detects bit rot in them.</summary>
    private async Task RottenPartitionsAsync()
    {
        await RottenAsync("a flipped bit in a record", Segments(Original)[1], 30_000);
        await RottenAsync("a flipped bit in the first entry's header", Segments(Original)[1], 128 + 20);
        await RottenAsync(
            "a flipped bit in a batch's epoch, which its CRC does not cover",
            Segments(Original)[1],
            128 + EntryHeaderBytes + 13
        );
    }

    private async Task RottenAsync(string what, string segment, int position)
    {
        var data = Copy();
        var rotten = Path.Combine(data, Path.GetRelativePath(Original, segment));
        FileCorruption.Flip(rotten, position);
        var before = File.ReadAllBytes(rotten);
        await JudgeInUseAsync(what, data, lostMax: BatchRecordsMax);
        verdict.Check(
            $"{what}: the segment is kept as it is",
            before.AsSpan().SequenceEqual(File.ReadAllBytes(rotten)),
            $"{before.Length} bytes"
        );
    }

    /// <summary>
    /// Checks that a single-replica partition serves its intact records, returns errors for corrupt ones, and stays
    /// online.
    /// </summary>
    private Task JudgeInUseAsync(string what, string data, int lostMax) =>
        JudgeServedAsync($"beside a partition with: {what}", data, [Healthy], async bootstrap =>
        {
            var (records, rejected, wrong) = ReadAround(bootstrap);
            verdict.Check(
                $"{what}: a reader gets every record that is whole, and an error for each other one",
                wrong == 0 && records + rejected == Records && rejected <= lostMax,
                $"{records} records, {rejected} refused, {wrong} wrong"
            );
            using var producer = Producer(bootstrap);
            var offset = (
                await producer.ProduceAsync(new TopicPartition(Damaged, 0), new Message<Null, string> { Value = "x" })
            )
                .Offset
                .Value;
            verdict.Check($"{what}: what is written then gets the next offset", offset == Records, $"offset {offset}");
        });

    /// <summary>Reads the whole partition, skipping each offset that returns an error.</summary>
    private static (int Records, int Refused, int Wrong) ReadAround(string bootstrap)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = bootstrap,
                GroupId = "unused",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
                FetchErrorBackoffMs = 1,
            }
        ).SetLogHandler((_, _) => { }).SetErrorHandler((_, _) => { }).Build();
        var (next, records, rejected, wrong) = (0L, 0, 0, 0);
        consumer.Assign(new TopicPartitionOffset(Damaged, 0, next));
        while (next < Records)
        {
            try
            {
                if (consumer.Consume(WaitMax) is not { IsPartitionEOF: false } result)
                    break;
                if (result.Offset.Value != next || result.Message.Value != AcknowledgedLog.ValueOf(next))
                    wrong++;
                records++;
                next = result.Offset.Value + 1;
            }
            catch (ConsumeException)
            {
                rejected++;
                next++;
                consumer.Assign(new TopicPartitionOffset(Damaged, 0, next));
            }
        }

        return (records, rejected, wrong);
    }

    private async Task RefusedAsync(string what, Action<string> corruption, string told, params string[] settings)
    {
        var data = Copy();
        corruption(data);
        var before = FolderHashes.Of(data);
        var run = await RunAsync(data, settings);
        JudgeRefusal(what, run, told);
        JudgeUntouched(what, before, data);
    }

    private async Task DamagedAsync(string what, Action<string> corruption)
    {
        var data = Copy();
        corruption(data);
        await JudgeInUseAsync(what, data, lostMax: Records / 2);
    }

    /// <summary>Checks that downgrading to an earlier release loses no data.</summary>
    private async Task ClosedAsync(string what, Action<string> corruption)
    {
        var data = Copy();
        corruption(data);
        var partition = Directory.GetDirectories(data, Damaged + "-0*").Single();
        var before = FolderHashes.Of(partition);
        await JudgeServedAsync($"beside a partition with: {what}", data, [Healthy], async bootstrap =>
        {
            using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap })
                .SetLogHandler((_, _) => { })
                .Build();
            var error = admin.GetMetadata(Damaged, WaitMax).Topics.Single().Partitions.Single().Error.Code;
            var served = await IsServedAsync(bootstrap);
            verdict.Check(
                $"{what}: the partition refuses, and metadata says so",
                error != ErrorCode.NoError && !served,
                $"{error}"
            );
        });
        JudgeUntouched(what, before, partition);
    }

    private static async Task<bool> IsServedAsync(string bootstrap)
    {
        using var producer = Producer(bootstrap);
        try
        {
            await producer.ProduceAsync(new TopicPartition(Damaged, 0), new Message<Null, string> { Value = "x" });
            return true;
        }
        catch (ProduceException<Null, string>)
        {
            return false;
        }
    }

    private async Task JudgeServedAsync(string when, string data, string[] topics, Func<string, Task>? also = null)
    {
        using var process = await BrokerProcess.StartAsync(broker, data, 0, "logging.level=warn");
        foreach (var topic in topics)
        {
            var log = new AcknowledgedLog();
            for (long i = 0; i < Records; i++)
                log.Ack(0, i, i);
            log.ReadOn(process.Bootstrap, topic, 1);
            verdict.Check(
                $"topic {topic} is served {when}",
                log is { Lost: 0, Changed: 0, Duplicated: 0, Reordered: 0 },
                $"{log.Lost} lost"
            );
        }

        if (also is not null)
            await also(process.Bootstrap);
    }

    private void JudgeRefusal(string what, ProcessResult run, string told) =>
        verdict.Check(
            $"{what}: exit code 1 and one message",
            run.ExitCode == 1
                && run.Output.Length == 0
                && Messages(run) is [var message]
                && message.StartsWith("raftlog-broker: cannot start: ", StringComparison.Ordinal)
                && message.Contains(told, StringComparison.Ordinal),
            $"exit code {run.ExitCode}, {string.Join(" | ", Messages(run))}"
        );

    private void JudgeUntouched(string what, SortedDictionary<string, string> before, string folder)
    {
        var difference = FolderHashes.Difference(before, FolderHashes.Of(folder));
        verdict.Check(
            $"{what}: nothing is touched",
            difference.Length == 0,
            difference.Length == 0 ? $"{before.Count} files" : difference
        );
    }

    private Task<ProcessResult> RunAsync(string data, params string[] settings)
    {
        var command = BrokerProcess.CommandOf(
            broker,
            [$"node.dataDir={data}", "listeners.0.port=0", "admin.port=0", .. settings]
        );
        return (command with { WorkingDirectory = _work }).RunAsync(ExitMax);
    }

    /// <summary>The lines on stderr, excluding JSON log lines.</summary>
    private static string[] Messages(ProcessResult run) =>
        [.. run.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(l => !l.StartsWith('{'))];

    private string Copy()
    {
        var copy = Path.Combine(_work, string.Create(CultureInfo.InvariantCulture, $"copy-{++_copies}"));
        FolderHashes.Copy(Original, copy);
        return copy;
    }

    private static string[] MetadataSegments(string data) =>
        [.. Directory.GetFiles(Path.Combine(data, Metadata), "*.log").Order(StringComparer.Ordinal)];

    private static List<string> Segments(string data) =>
        [
            .. Directory
                .GetFiles(Directory.GetDirectories(data, Damaged + "-0*").Single(), "*.log")
                .Order(StringComparer.Ordinal),
        ];

    private static IProducer<Null, string> Producer(string bootstrap) => new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = bootstrap,
                Acks = Acks.All,
                LingerMs = 1,
                BatchNumMessages = BatchRecordsMax,
                MaxInFlight = 1,
                MessageSendMaxRetries = 0,
                MessageTimeoutMs = 3_000,
            }
        ).SetLogHandler((_, _) => { }).Build();

    [GeneratedRegex("\"nodeId\": *\\d+")]
    private static partial Regex NodeIdMember();

    [GeneratedRegex("\"formatVersion\": *\\d+")]
    private static partial Regex FormatMember();
}
