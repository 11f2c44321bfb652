using RaftLog.Cli.Topics;
using RaftLog.Records;

namespace RaftLog.Cli.Records;

/// <summary>
/// Produces records to a topic, pipelined and in order, and prints their partitions and offsets. It also prints them
/// after a failure, so the user knows what not to resend.
/// </summary>
internal sealed class RecordSink(string topic, bool showsProgress)
{
    /// <summary>The grace period for in-flight records after Ctrl-C.</summary>
    private static readonly TimeSpan ShutdownGracePeriod = TimeSpan.FromSeconds(5);

    private readonly Queue<(Delivery Delivery, long? Line)> _inFlight = new();
    private readonly LineAckTracker _lines = new();
    private readonly WrittenRecords _written = new(topic);
    private RaftLogException? _failure;
    private int? _partitions;

    internal static Option<CompressionCodec> CompressionOption() =>
        Values.Choice<CompressionCodec>("--compression", "The compression codec. Default: none.", "-z");

    /// <inheritdoc cref="Partitions.Check"/>
    internal static void CheckPartition(string topic, int partition, int count) =>
        Partitions.Check(
            topic,
            partition,
            count,
            "Choose an existing partition, or ignore the input's partitions with --repartition."
        );

    /// <summary>
    /// Stops reading records after the first delivery failure. That failure takes precedence over an input error on a
    /// later line, even one detected earlier.
    /// </summary>
    internal static async Task WriteAsync(
        Invocation run,
        RaftLogClient client,
        string topic,
        CompressionCodec compression,
        IAsyncEnumerable<OutgoingRecord> records,
        bool showsProgress
    )
    {
        var sink = new RecordSink(topic, showsProgress);
        var producer = client.CreateProducer(
            run.ClientSettings.Apply(
                new ProducerOptions<byte[], byte[]>
                {
                    Compression = compression,
                    DeliveryTimeout = client.Options.CallTimeout,
                    DisposeTimeout = ShutdownGracePeriod,
                }
            )
        );
        var sending = sink.SendAsync(run, client, producer, records);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Records before an invalid line still get their full delivery timeout.
        await producer.FlushAsync(run.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await producer.DisposeAsync();
        sink.DrainCompleted();
        // A topic that cannot be used fails the command without a result.
        if (sink._partitions is null && sending.Exception?.InnerException is RaftLogException)
            await sending;
        var succeeded = sending.IsCompletedSuccessfully && sink._failure is null;
        sink.Print(run, succeeded);
        if (succeeded)
            return;

        // Reporting only the timeout or Ctrl-C would hide the error that the producer kept retrying, such as a full
        // disk.
        if (run.Token.IsCancellationRequested && sink._failure is { ErrorCode: not ErrorCode.RequestTimedOut } retried)
            run.Terminal.WriteLines(retried.Message);
        run.Token.ThrowIfCancellationRequested();
        if (sink._failure is not null)
            throw sink._failure;
        await sending;
    }

    private async Task SendAsync(
        Invocation run,
        RaftLogClient client,
        Producer<byte[], byte[]> producer,
        IAsyncEnumerable<OutgoingRecord> records
    )
    {
        Func<string> progress = _written.Progress;
        await foreach (var record in records)
        {
            // The lookup may create the topic, so it waits for the first record.
            _partitions ??= (await client.Core.Metadata.GetTopicAsync(topic, mayCreate: true, run.Token))
                .Partitions
                .Length;
            if (record.Partition is { } partition)
                CheckPartition(topic, partition, _partitions.Value);

            // An exported record without a timestamp has Kafka's -1.
            var timestamp = record.Timestamp?.ToUnixTimeMilliseconds() == -1 ? null : record.Timestamp;
            var options = new RecordOptions
            {
                Partition = record.Partition,
                Timestamp = timestamp,
                Headers = record.Headers,
            };
            // Key and Value may be null: the producer accepts null for both.
            _inFlight.Enqueue(
                (await producer.EnqueueAsync(topic, record.Key!, record.Value!, options, run.Token), record.Line)
            );
            DrainCompleted();
            if (_failure is not null)
                return;
            if (showsProgress)
                run.Terminal.Progress(progress);
        }
    }

    private void DrainCompleted()
    {
        while (_inFlight.TryPeek(out var next) && next.Delivery.IsCompleted)
        {
            _inFlight.Dequeue();
            var isAcknowledged = RecordResult(next.Delivery);
            if (next.Line is { } line)
                _lines.Record(line, isAcknowledged);
        }
    }

    private bool RecordResult(Delivery delivery)
    {
        try
        {
            var (_, partition, offset) = delivery.GetAwaiter().GetResult();
            _written.Add(partition, offset, count: 1);
            return true;
        }
        catch (RaftLogException e)
        {
            _failure ??= e;
            return false;
        }
    }

    private void Print(Invocation run, bool succeeded)
    {
        _written.Print(run, succeeded, row =>
        {
            if (!succeeded)
                _lines.AddTo(row);
        });
        if (!succeeded && _lines.Summary is { } summary)
            run.Terminal.WriteLines(summary);
    }
}
