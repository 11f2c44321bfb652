using System.Runtime.CompilerServices;
using RaftLog.Client.Producing;

namespace RaftLog.Client;

/// <summary>
/// The pending delivery of a record. Await it to get the record's partition and offset, or rely on
/// <see cref="Producer{TKey,TValue}.FlushAsync"/> to report failures. Can be awaited any number of times.
/// </summary>
public readonly struct Delivery : IEquatable<Delivery>
{
    /// <summary>
    /// The BatchCompletion of the record's batch, or a task with the result. Null in a default Delivery, which counts
    /// as completed because mocks return it.
    /// </summary>
    private readonly object? _source;
    private readonly int _index;

    /// <summary>Creates a successful delivery, for a mock.</summary>
    public Delivery(RecordMetadata result) => _source = Task.FromResult(result);

    /// <summary>Creates a delivery that completes or fails with a task, for a mock or a decorator.</summary>
    public Delivery(Task<RecordMetadata> result)
    {
        ArgumentNullException.ThrowIfNull(result);
        _source = result;
    }

    internal Delivery(BatchCompletion completion, int index) => (_source, _index) = (completion, index);

    /// <summary>True once the delivery has succeeded or failed.</summary>
    public bool IsCompleted => _source is BatchCompletion completion ? completion.IsCompleted : Completion.IsCompleted;

    private Task Completion =>
        _source is BatchCompletion completion ? completion.Completion : (Task?)_source ?? Task.CompletedTask;

    /// <summary>Gets the awaiter for <c>await</c>.</summary>
    public Awaiter GetAwaiter() => new(this);

    /// <summary>
    /// Converts the delivery to a task, for example for <see cref="Task.WhenAll(IEnumerable{Task})"/>.
    /// </summary>
    /// <param name="ct">Cancels the wait, but not the delivery.</param>
    public async Task<RecordMetadata> AsTask(CancellationToken ct = default)
    {
        await Completion.WaitAsync(ct).ConfigureAwait(false);
        return ReadResult();
    }

    /// <inheritdoc/>
    public bool Equals(Delivery other) => ReferenceEquals(_source, other._source) && _index == other._index;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Delivery other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(_source, _index);

    /// <summary>Returns true if both deliveries refer to the same record.</summary>
    public static bool operator ==(Delivery left, Delivery right) => left.Equals(right);

    /// <summary>Returns true if the deliveries refer to different records.</summary>
    public static bool operator !=(Delivery left, Delivery right) => !left.Equals(right);

    private RecordMetadata ReadResult() =>
        _source is BatchCompletion completion
            ? completion.ResultOf(_index)
            : ((Task<RecordMetadata>?)_source)?.GetAwaiter().GetResult() ?? default;

    /// <summary>Waits for a <see cref="Delivery"/>; the compiler uses it.</summary>
    public readonly struct Awaiter : ICriticalNotifyCompletion
    {
        private readonly Delivery _delivery;

        internal Awaiter(Delivery delivery) => _delivery = delivery;

        /// <summary>True when there is nothing to wait for.</summary>
        public bool IsCompleted => _delivery.IsCompleted;

        /// <summary>Returns the written record's metadata.</summary>
        /// <exception cref="RaftLogException">The record could not be delivered.</exception>
        public RecordMetadata GetResult()
        {
            if (!IsCompleted)
                _delivery.Completion.GetAwaiter().GetResult();
            return _delivery.ReadResult();
        }

        /// <inheritdoc/>
        public void OnCompleted(Action continuation) => _delivery.Completion.GetAwaiter().OnCompleted(continuation);

        /// <inheritdoc/>
        public void UnsafeOnCompleted(Action continuation) =>
            _delivery.Completion.GetAwaiter().UnsafeOnCompleted(continuation);
    }
}
