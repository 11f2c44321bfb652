namespace RaftLog.Client.Connections;

/// <summary>
/// A response and the frame that backs its records. Dispose it when the records are no longer needed.
/// </summary>
internal sealed class PooledResponse<TResponse>(TResponse body, Payload frame) : IDisposable
{
    private Payload? _frame = frame;

    internal TResponse Body => body;

    public void Dispose() => Interlocked.Exchange(ref _frame, null)?.Release();
}
