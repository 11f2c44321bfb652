namespace RaftLog.ClientLoads;

/// <summary>A client, used as its documents say. Values may be changed once a call has returned.</summary>
internal interface IContender : IAsyncDisposable
{
    /// <summary>Puts a record on its way to any partition; waits only while the client has no room.</summary>
    ValueTask EnqueueAsync(byte[] value);

    /// <summary>Waits until all are acknowledged. Throws when one has failed.</summary>
    Task FlushAsync();

    /// <summary>Sends a record and waits until it is acknowledged.</summary>
    ValueTask SendAsync(byte[] value);

    /// <summary>
    /// Gives every record of the topic, from its first on, to <paramref name="take"/>, until that returns false.
    /// </summary>
    Task ReadAsync(Func<byte[], bool> take);
}
