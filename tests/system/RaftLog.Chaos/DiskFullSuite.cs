using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using RaftLog.Chaos.Disks;

namespace RaftLog.Chaos;

/// <summary>
/// A producer fills a broker's 64 MiB disk. Produce requests are rejected with a retriable error, other requests
/// succeed, consumer groups use the reserved space, and freed space is detected. No acknowledged record is lost, even
/// if the broker is killed while the disk is full.
/// </summary>
internal sealed class DiskFullSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "filling";
    private const string Grouped = "grouped";
    private const string Spare = "spare";
    private const string Ballast = "ballast";
    private const int Mebibytes = 64;
    private const int FillerBytes = 24 << 20;
    private const int OtherTopicBytes = 10 << 20;
    private const int GroupRecords = 100;

    /// <summary>On a disk this small, the reserve is 5% of the capacity.</summary>
    private const int ReserveLeftBytes = 2 << 20;
    private static readonly TimeSpan ResumeMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    private readonly AcknowledgedLog _log = new();
    private long _number;
    private BrokerProcess? _process;

    private BrokerProcess Process => _process ?? throw new InvalidOperationException("The broker is not started.");

    internal async Task RunAsync()
    {
        var work = Directory.CreateTempSubdirectory("raftlog-full-").FullName;
        try
        {
            using var disk = PrivateTmpfs.TryMount(work, Mebibytes, out var problem);
            if (disk is null)
            {
                verdict.Skip("a full disk is survived", $"no tmpfs can be mounted here: {problem}");
                return;
            }

            try
            {
                await StartAsync(disk, 0);
                ReadInGroupWithinReserve(disk);
                await FillAndFreeAsync(Path.Combine(disk.MountPoint, "filler"));
                await KillWhileFullAsync(disk);
            }
            finally
            {
                _process?.Dispose();
            }
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private async Task StartAsync(PrivateTmpfs disk, int port) =>
        _process = await BrokerProcess.StartAsync(
            broker,
            Path.Combine(disk.MountPoint, "data"),
            port,
            "topicDefaults.segment.bytes=1MiB",
            "logging.level=warn"
        );

    /// <summary>
    /// Leaves some free space, but less than the broker's reserve. Produce requests are rejected, while a consumer
    /// group can still form, consume and commit.
    /// </summary>
    private void ReadInGroupWithinReserve(PrivateTmpfs disk)
    {
        using (var producer = Producer(retries: int.MaxValue))
        {
            for (var i = 0; i < GroupRecords; i++)
                producer.Produce(new TopicPartition(Grouped, 0), Message(i));
            producer.Flush(WaitMax);
        }

        // The first group creates the offsets topic, for which there would be no space later.
        var before = ReadInGroup("before", GroupRecords);
        var filler = Path.Combine(disk.MountPoint, "reserve");
        using (var file = File.Create(filler))
            file.Write(new byte[new DriveInfo(disk.MountPoint).AvailableFreeSpace - ReserveLeftBytes]);
        var rejection = FirstRefusal(Grouped);
        var within = ReadInGroup("within", GroupRecords);
        File.Delete(filler);
        verdict.Check(
            "while only the reserve is left, produces are refused and a new consumer group reads and commits",
            before is null && rejection?.Code == ErrorCode.KafkaStorageError && within is null,
            $"{rejection?.Code.ToString() ?? "no refusal"}; {before ?? within ?? "committed"}"
        );
    }

    /// <summary>
    /// Consumes the topic as the only member of a new group, and commits. Returns the error, or null on success.
    /// </summary>
    private string? ReadInGroup(string group, int records)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = Process.Bootstrap,
                GroupId = group,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        ).SetLogHandler((_, _) => { }).Build();
        try
        {
            consumer.Subscribe(Grouped);
            var clock = Stopwatch.StartNew();
            var read = 0;
            while (read < records && clock.Elapsed < WaitMax)
                read += consumer.Consume(TimeSpan.FromSeconds(1)) is null ? 0 : 1;
            if (read < records)
                return $"the group '{group}' read {read} of {records} records";
            consumer.Commit();
            var committed = consumer.Committed([new TopicPartition(Grouped, 0)], WaitMax).Single().Offset.Value;
            return committed == records ? null : $"the group '{group}' finds {committed} committed";
        }
        catch (KafkaException e)
        {
            return $"the group '{group}' met {e.Error.Code}";
        }
        finally
        {
            consumer.Close();
        }
    }

    /// <summary>Sends single records, without retries, until one is refused.</summary>
    private Error? FirstRefusal(string topic)
    {
        using var producer = Producer(retries: 0);
        Error? rejection = null;
        var clock = Stopwatch.StartNew();
        while (rejection is null && clock.Elapsed < WaitMax)
        {
            producer.Produce(new TopicPartition(topic, 0), Message(0), report =>
                rejection = report.Error.IsError ? report.Error : null
            );
            producer.Flush(WaitMax);
        }

        return rejection;
    }

    private async Task FillAndFreeAsync(string filler)
    {
        await File.WriteAllBytesAsync(filler, new byte[FillerBytes]);
        await ProduceBytesAsync(Spare);
        await ProduceBytesAsync(Ballast);
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Process.Bootstrap })
            .SetLogHandler((_, _) => { })
            .Build();

        await FillThenFreeAsync("DeleteRecords", () =>
            admin.DeleteRecordsAsync(
                [new TopicPartitionOffset(Spare, 0, Offset.End)],
                new DeleteRecordsOptions { RequestTimeout = WaitMax, OperationTimeout = WaitMax }
            )
        );
        await FillThenFreeAsync("DeleteTopics", () =>
            admin.DeleteTopicsAsync(
                [Ballast],
                new DeleteTopicsOptions { RequestTimeout = WaitMax, OperationTimeout = WaitMax }
            )
        );
        await FillThenFreeAsync("deleting an unrelated file", () =>
        {
            File.Delete(filler);
            return Task.CompletedTask;
        });
    }

    private async Task KillWhileFullAsync(PrivateTmpfs disk)
    {
        FillUntilRefused();
        var port = Process.KafkaPort;
        Process.Dispose();
        await StartAsync(disk, port);
        JudgeLog("after kill -9 and a start on the full disk");
    }

    /// <summary>
    /// Fills the disk, frees space while a producer is waiting, and checks that the producer recovers automatically.
    /// </summary>
    private async Task FillThenFreeAsync(string who, Func<Task> free)
    {
        FillUntilRefused();
        JudgeLog("while the disk is full");
        using var waiting = Producer(retries: int.MaxValue);
        var number = _number++;
        var sent = waiting.ProduceAsync(new TopicPartition(Topic, 0), Message(number));
        await free();
        var clock = Stopwatch.StartNew();
        var report = await sent;
        _log.Ack(0, report.Offset.Value, number);
        verdict.Check(
            $"writes resume by themselves after room was made by {who}",
            clock.Elapsed < ResumeMax,
            $"{clock.Elapsed.TotalSeconds:F1} s later"
        );
    }

    /// <summary>
    /// Produces without retries until the broker rejects a record, and tracks the acknowledged records.
    /// </summary>
    private void FillUntilRefused()
    {
        using var producer = Producer(retries: 0);
        Error? rejection = null;
        var clock = Stopwatch.StartNew();
        while (Volatile.Read(ref rejection) is null && clock.Elapsed < WaitMax)
        {
            for (var i = 0; i < 500; i++)
            {
                var number = _number++;
                producer.Produce(new TopicPartition(Topic, 0), Message(number), report =>
                {
                    if (report.Error.IsError)
                        Interlocked.CompareExchange(ref rejection, report.Error, null);
                    else
                        _log.Ack(0, report.Offset.Value, number);
                });
            }

            producer.Flush(WaitMax);
        }

        // A write that fills the disk before the broker's next free space check waits for space, and times out if none
        // is freed.
        verdict.Check(
            "a full disk refuses produces with an error that clients retry",
            rejection?.Code is ErrorCode.KafkaStorageError or ErrorCode.RequestTimedOut,
            $"{rejection?.Code.ToString() ?? "no refusal"} after {_log.Acknowledged} records"
        );
        verdict.Check("and the broker lives", !Process.HasExited, $"process {Process.Id}");
    }

    private void JudgeLog(string when)
    {
        _log.ReadOn(Process.Bootstrap, Topic, 1);
        verdict.Check(
            $"everything acknowledged is there, once and in order, {when}",
            _log is { Lost: 0, Duplicated: 0, Reordered: 0, Changed: 0 } && _log.Acknowledged > 0,
            $"{_log.Acknowledged} acknowledged, {_log.Lost} lost, {_log.Duplicated} twice, {_log.Reordered} out of order, {_log.Changed} changed"
        );
    }

    private async Task ProduceBytesAsync(string topic)
    {
        using var producer = Producer(retries: int.MaxValue);
        var value = new string('x', 16 << 10);
        await Task.WhenAll(
            Enumerable
                .Range(0, OtherTopicBytes / value.Length)
                .Select(_ => producer.ProduceAsync(topic, new Message<Null, string> { Value = value }))
        );
    }

    private static Message<Null, string> Message(long number) => new() { Value = AcknowledgedLog.ValueOf(number) };

    private IProducer<Null, string> Producer(int retries) => new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = Process.Bootstrap,
                Acks = Acks.All,
                LingerMs = 1,
                MaxInFlight = 1,
                MessageSendMaxRetries = retries,
                RetryBackoffMs = 100,
                RetryBackoffMaxMs = 200,
                MessageTimeoutMs = 60_000,
            }
        ).SetLogHandler((_, _) => { }).Build();
}
