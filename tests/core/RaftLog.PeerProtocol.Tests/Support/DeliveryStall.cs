namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>Blocks the peer's connection that delivers the first matching message, until it is resumed.</summary>
internal sealed class DeliveryStall : IDisposable
{
    private readonly TaskCompletionSource _began = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _resumed = new();

    internal DeliveryStall(TestPeer peer, Func<RaftMessage, bool> matches) =>
        peer.OnDeliver = message =>
        {
            if (matches(message) && _began.TrySetResult())
                _resumed.Task.Wait();
        };

    internal Task Began => _began.Task;

    internal void Resume() => _resumed.TrySetResult();

    public void Dispose() => Resume();
}
