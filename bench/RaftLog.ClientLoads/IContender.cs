namespace RaftLog.ClientLoads;

/// <summary>A client, used as its documentation recommends. A value buffer may be reused once a call returns.</summary>
internal interface IContender : IAsyncDisposable
{
    /// <summary>Enqueues a record for any partition. Waits only while the client's buffer is full.</summary>
    ValueTask EnqueueAsync(byte[] value);

    /// <summary>Waits until all are acknowledged. Throws when one has failed.</summary>
    Task FlushAsync();

    /// <summary>Sends a record and waits until it is acknowledged.</summary>
    ValueTask SendAsync(byte[] value);

    /// <summary>
    /// Passes the topic's records, from the beginning, to <paramref name="take"/> until it returns false.
    /// </summary>
    Task ReadAsync(Func<byte[], bool> take);
}
