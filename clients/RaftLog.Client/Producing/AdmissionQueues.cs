using RaftLog.Client.Metadata;
using RaftLog.Client.Serialization;

namespace RaftLog.Client.Producing;

/// <summary>
/// Queues records, in call order, while they wait for an async serializer, for topic metadata or for buffer memory.
/// Each topic has its own queue, so a missing topic does not delay other topics. Thread-safe.
/// </summary>
internal sealed class AdmissionQueues(ClientCore client, ProducerSettings settings, RecordAccumulator records)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<Admission>> _queues = [];
    private volatile bool _hasAny;

    /// <summary>
    /// True if a new record of a topic has to queue behind others. Takes no lock while no record waits.
    /// </summary>
    internal bool Has(string topic)
    {
        if (!_hasAny)
            return false;
        lock (_gate)
            return _queues.ContainsKey(topic);
    }

    /// <summary>
    /// Completes when each currently queued record has been appended to a batch or has failed. The task never faults.
    /// </summary>
    internal async Task WaitForQueuedAsync()
    {
        if (!_hasAny)
            return;
        Task[] admissions;
        lock (_gate)
            admissions = [.. _queues.Values.SelectMany(static queue => queue).Select(static a => a.Task)];
        await Task.WhenAll(admissions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Queues a record, and completes when the record has been appended to a batch.</summary>
    internal async ValueTask<Delivery> AddAsync(
        string topic,
        SerializedRecord record,
        RecordOptions options,
        PendingSend? send,
        CancellationToken ct
    )
    {
        record.CopyHeaders();
        var admission = new Admission(record, options, send, ct);
        Queue<Admission>? queue;
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_queues.TryGetValue(topic, out queue);
            if (queue is null)
                _queues[topic] = queue = new Queue<Admission>();
            queue.Enqueue(admission);
            _hasAny = true;
        }

        if (isFirst)
            _ = DrainAsync(topic, queue, admission);
        using var cancellation = ct.UnsafeRegister(static state => ((Admission)state!).Cancel(), admission);
        return await admission.Task.ConfigureAwait(false);
    }

    /// <summary>
    /// Appends all records of a queue to their batches in a single loop. If each waiting caller instead woke the next
    /// caller, busy callers would keep the queue from ever emptying.
    /// </summary>
    private async Task DrainAsync(string topic, Queue<Admission> queue, Admission first)
    {
        // If a metadata lookup fails, all records that were waiting for it fail with the same error.
        RaftLogException? lookupFailure = null;
        var sharers = 0;
        for (var next = first; next is not null; )
        {
            var (admission, delivery, failure) = (next, default(Delivery), (Exception?)null);
            var isLookingUp = false;
            try
            {
                if (sharers > 0)
                {
                    // lookupFailure is not null: it is set together with sharers.
                    (failure, sharers) = (lookupFailure!.Copy(), sharers - 1);
                }
                else
                {
                    if (admission.Record.Serialization is { } serialization)
                        await serialization.ConfigureAwait(false);
                    isLookingUp = true;
                    var view = await FindTopicAsync(topic, admission).ConfigureAwait(false);
                    isLookingUp = false;
                    delivery = await AdmitAsync(view, admission).ConfigureAwait(false);
                }
            }
            catch (RaftLogException e) when (isLookingUp)
            {
                failure = lookupFailure = e;
                lock (_gate)
                    sharers = queue.Count - 1;
            }
            catch (Exception e)
            {
                // Error boundary: pass the exception to the record's caller.
                failure = e;
            }

            lock (_gate)
            {
                queue.Dequeue();
                if (!queue.TryPeek(out next))
                    _queues.Remove(topic);
                _hasAny = _queues.Count > 0;
            }

            admission.Complete(delivery, failure);
        }
    }

    /// <summary>A partition that the cached topic lacks may have been added by another client.</summary>
    private async ValueTask<TopicView> FindTopicAsync(string topic, Admission admission)
    {
        var view = await client
            .Metadata.GetTopicAsync(topic, mayCreate: true, admission.Token, settings.DeliveryTimeout)
            .ConfigureAwait(false);
        return admission.Options.Partition is { } partition && partition >= view.Partitions.Length
            ? await client
                .Metadata.FindPartitionAsync(topic, partition, settings.DeliveryTimeout, admission.Token)
                .ConfigureAwait(false)
            : view;
    }

    private async ValueTask<Delivery> AdmitAsync(TopicView topic, Admission admission)
    {
        var bytes = RecordAccumulator.BytesOf(admission.Record, RecordAccumulator.HeadersOf(admission.Record));
        await client.Memory.TakeAsync(bytes, admission.Token).ConfigureAwait(false);
        if (admission.TryClaim())
            return records.Append(
                topic,
                admission.Record,
                admission.Options,
                RecordAccumulator.HeadersOf(admission.Record),
                bytes,
                admission.Send
            );
        client.Memory.Return(bytes);
        throw new OperationCanceledException(admission.Token);
    }

    private sealed class Admission(
        SerializedRecord record,
        RecordOptions options,
        PendingSend? send,
        CancellationToken token
    ) : TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        private int _isClaimed;

        internal SerializedRecord Record => record;

        internal RecordOptions Options => options;

        internal PendingSend? Send => send;

        internal CancellationToken Token => token;

        /// <summary>
        /// Resolves the race between sending and cancellation: only the first call returns true. If the cancellation
        /// wins, the record is never sent.
        /// </summary>
        internal bool TryClaim() => Interlocked.Exchange(ref _isClaimed, 1) == 0;

        internal void Cancel()
        {
            if (TryClaim())
                TrySetCanceled(token);
        }

        internal void Complete(Delivery delivery, Exception? failure) =>
            _ = failure is null ? TrySetResult(delivery) : TrySetException(failure);
    }
}
