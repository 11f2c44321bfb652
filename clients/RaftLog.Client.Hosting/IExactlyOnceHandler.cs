namespace RaftLog.Client.Hosting;

/// <summary>
/// Makes records from records. Added by <see cref="RaftLogBuilder.AddExactlyOnceHandler"/>; made anew, in a scope of its own, for each attempt.
/// </summary>
/// <typeparam name="TKey">The type of the keys that it reads.</typeparam>
/// <typeparam name="TValue">The type of the values that it reads.</typeparam>
public interface IExactlyOnceHandler<TKey, TValue>
{
    /// <summary>
    /// Works on one record. That may happen several times, and the output of one time counts. Whatever else it does, to a database or with a
    /// <see cref="Producer{TKey,TValue}"/>, happens at least once.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="output">Takes what is made of it, until this call ends. If it throws, nothing of that is written.</param>
    /// <param name="ct">Cancelled when the application ends and has no more time. The record then comes again.</param>
    ValueTask HandleAsync(ConsumedRecord<TKey, TValue> record, IRecordOutput output, CancellationToken ct);
}
