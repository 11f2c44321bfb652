using System.Security.Cryptography;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Benchmarks;

/// <summary>
/// Base class for benchmarks that produce records. They use a temporary topic, so that random bytes never reach real
/// consumers.
/// </summary>
internal abstract class WritingBench : Verb
{
    internal const string TopicPrefix = "raftlog-bench-";

    private const int PartitionsDefault = 3;
    private const int RecordBytesDefault = 1024;
    private const int RecordBytesMax = 16 << 20;

    /// <summary>
    /// The producer's dispose timeout. It is short, because pending records need not be delivered after an aborted run.
    /// </summary>
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromMilliseconds(100);

    private readonly (int Records, int? PerSecond, TimeSpan Linger) _defaults;
    private readonly Option<int?> _records;
    private readonly Option<int?> _rate;
    private readonly Option<long?> _size = Values.Size("--size", "The size of each record's value. Default: 1KiB.");
    private readonly Option<int?> _partitions = Values.Number(
        "--partitions",
        $"The number of partitions. Default: {PartitionsDefault}.",
        1,
        10_000,
        "-p"
    );
    private readonly Option<int?> _replicas = Values.Number(
        "--replicas",
        "The replication factor. Default: the cluster's default.",
        1,
        short.MaxValue,
        "-r"
    );
    private readonly Option<KeyValuePair<string, string>[]> _configs = Values.Repeatable(
        "--config",
        "NAME=VALUE",
        TopicConfigs.Help,
        TopicConfigs.Parse,
        "-c"
    );

    protected WritingBench(
        string name,
        string description,
        (int Records, int? PerSecond, TimeSpan Linger) defaults,
        params string[] examples
    )
        : base(name, $"{description}\nCreates a temporary topic, {TopicPrefix}*, and deletes it afterwards.", examples)
    {
        _defaults = defaults;
        _records = Values.Number(
            "--records",
            $"The number of records to produce. Default: {DisplayFormat.Count(defaults.Records, "record")}.",
            1,
            int.MaxValue,
            "-n"
        );
        _rate = Values.Number(
            "--rate",
            $"Records per second. Default: {(defaults.PerSecond is { } rate ? $"{rate}" : "unlimited")}.",
            1
        );
        foreach (var option in (Option[])[_records, _rate, _size, _partitions, _replicas, _configs])
            Add(option);
    }

    /// <summary>The <c>kind</c> that identifies the result in machine-readable output.</summary>
    protected abstract string Kind { get; }

    internal sealed override async Task RunAsync(Invocation run)
    {
        var size = run.Get(_size) ?? RecordBytesDefault;
        if (size is < BenchWorkload.RecordBytesMin or > RecordBytesMax)
            throw run.UsageError(
                $"--size must be from {BenchWorkload.RecordBytesMin} bytes to {DisplayFormat.Bytes(RecordBytesMax)}."
            );
        var workload = new BenchWorkload(
            TopicPrefix + RandomNumberGenerator.GetHexString(8, lowercase: true),
            run.Get(_partitions) ?? PartitionsDefault,
            run.Get(_records) ?? _defaults.Records,
            (int)size,
            run.Get(_rate) ?? _defaults.PerSecond
        );
        var topic = new NewTopic(workload.Topic)
        {
            Partitions = workload.Partitions,
            ReplicationFactor = (short?)run.Get(_replicas),
            Config = TopicConfigs.RequireUnique(run, run.Get(_configs)),
        };
        var client = await run.ConnectAsync();
        var plan =
            $"{DisplayFormat.Count(workload.Records, "record")}, {DisplayFormat.Bytes(workload.Records * size)} in total, to the new topic {workload.Topic}";
        if (run.IsDryRun)
        {
            run.Output.ItemWithMessage(
                Kind,
                new Row
                {
                    { "records", workload.Records },
                    { "sizeBytes", Cell.Bytes(workload.Records * size) },
                    { "status", "planned" },
                },
                $"Would write {plan}."
            );
            return;
        }

        var (isCreated, isRejected) = (false, false);
        try
        {
            await client.Admin.CreateTopicAsync(topic, ct: run.Token);
            isCreated = true;
            run.Terminal.WriteInfo($"Writing {plan}.");
            await using var producer = client.CreateProducer(
                run.ClientSettings.Apply(
                    new ProducerOptions<byte[]?, byte[]> { Linger = _defaults.Linger, DisposeTimeout = DisposeTimeout }
                )
            );
            await workload.WarmUpAsync(producer, run.Token);
            run.Output.Item(Kind, await MeasureAsync(run, client, producer, workload));
        }
        catch (RaftLogException e) when (!isCreated && !e.IsRetriable)
        {
            isRejected = true;
            throw;
        }
        finally
        {
            if (!isRejected)
                await DeleteAsync(run, client.Admin, workload.Topic);
        }
    }

    /// <summary>Runs the workload. Each partition of the topic already holds one warm-up record.</summary>
    protected abstract Task<Row> MeasureAsync(
        Invocation run,
        RaftLogClient client,
        Producer<byte[]?, byte[]> producer,
        BenchWorkload workload
    );

    /// <summary>Deletes the topic, even after Ctrl-C.</summary>
    private static async Task DeleteAsync(Invocation run, AdminClient admin, string topic)
    {
        try
        {
            await admin.DeleteTopicAsync(topic, CancellationToken.None);
        }
        catch (RaftLogException e)
        {
            if (e.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                run.Terminal.WriteLines(
                    run.WithConnectionFlags(
                        $"{Failures.Translate(e).Reason} The benchmark topic was not deleted. To delete it: raftlog topic delete {topic}"
                    )
                );
        }
    }
}
