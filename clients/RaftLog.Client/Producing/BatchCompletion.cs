namespace RaftLog.Client.Producing;

/// <summary>
/// The delivery results of one batch. A split batch has several results, each for a range of records. Waiters reference
/// this object, so that they do not keep the batch's memory alive. Changes are guarded by the
/// <c>PartitionBatchQueue</c> lock.
/// </summary>
internal sealed class BatchCompletion(TopicPartition partition)
{
    private Result _first;
    private List<Result>? _others;
    private PendingSend? _firstSend;
    private PendingSend? _lastSend;
    private TaskCompletionSource? _completion;
    private int _missing;
    private bool _isReferenced;
    private volatile bool _isCompleted;

    /// <summary>True once every record has its result.</summary>
    internal bool IsCompleted => _isCompleted;

    /// <summary>Completes once every record has its result, and never fails.</summary>
    internal Task Completion
    {
        get
        {
            if (_completion is null)
                Interlocked.CompareExchange(
                    ref _completion,
                    new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
                    null
                );
            if (_isCompleted)
                _completion.TrySetResult();
            return _completion.Task;
        }
    }

    /// <summary>Prevents reuse, because a <c>Delivery</c> may read its result at any time.</summary>
    internal void PreventReuse() => _isReferenced = true;

    /// <summary>Registers a send that awaits a record's result.</summary>
    internal void Add(PendingSend send)
    {
        if (_lastSend is null)
            _firstSend = send;
        else
            _lastSend.Next = send;
        _lastSend = send;
    }

    /// <summary>Sets the record count. Call before the first result.</summary>
    internal void Expect(int records) => _missing = records;

    internal void Written(int first, int count, long baseOffset) => Add(new Result(first, count, baseOffset, null));

    internal void Failed(int first, int count, RaftLogException failure) => Add(new Result(first, count, -1, failure));

    /// <summary>Returns a record's result. Valid only after <see cref="Completion"/>.</summary>
    /// <exception cref="RaftLogException">The record was not written, or its outcome is unknown.</exception>
    internal RecordMetadata ResultOf(int index)
    {
        var result = Find(index);
        return result.Failure is null ? MetadataOf(index, result) : throw result.Failure.Copy();
    }

    /// <summary>
    /// Resets this object for another batch of the partition. Returns false if the results may still be read.
    /// </summary>
    internal bool TryReset()
    {
        if (_isReferenced || _completion is not null || !_isCompleted)
            return false;
        (_first, _others, _isCompleted) = (default, null, false);
        return true;
    }

    private void Add(Result result)
    {
        if (_first.Count == 0)
            _first = result;
        else
            (_others ??= []).Add(result);
        _missing -= result.Count;
        Invariant.Check(_missing >= 0);
        if (_missing > 0)
            return;
        CompleteSends();
        _isCompleted = true;
        Interlocked.MemoryBarrier(); // a concurrent Completion getter either sees the flag or is completed below
        _completion?.TrySetResult();
    }

    private void CompleteSends()
    {
        for (var send = _firstSend; send is not null; )
        {
            var next = send.Next;
            send.Next = null;
            var result = Find(send.Index);
            if (result.Failure is null)
                send.Written(MetadataOf(send.Index, result));
            else
                send.Failed(result.Failure.Copy());
            send = next;
        }

        _firstSend = _lastSend = null;
    }

    private Result Find(int index)
    {
        var result = _first;
        for (var i = 0; index < result.First || index >= result.First + result.Count; i++)
        {
            if (i >= (_others?.Count ?? 0))
                throw new InvariantBrokenException($"Record {index} of a batch to {partition} has no result.");
            result = _others![i]; // _others is not null: its count was checked above.
        }

        return result;
    }

    private RecordMetadata MetadataOf(int index, in Result result) =>
        new(
            partition.Topic,
            partition.Partition,
            result.BaseOffset < 0 ? -1 : result.BaseOffset + index - result.First
        );

    private readonly record struct Result(int First, int Count, long BaseOffset, RaftLogException? Failure);
}
