using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A connection that records writes, and blocks each write until the test releases it.</summary>
internal sealed class GatedOutput : IPeerOutput, IDisposable
{
    private readonly SemaphoreSlim _permits = new(0);

    internal ConditionSignal Pulse { get; } = new();

    /// <summary>Each write's bytes.</summary>
    internal List<byte[]> Writes { get; } = [];

    /// <summary>The number of writes started, including blocked ones.</summary>
    internal int Begun;

    internal void Let(int writes) => _permits.Release(writes);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public async ValueTask WriteAsync(List<ArraySegment<byte>> segments)
    {
        Interlocked.Increment(ref Begun);
        Pulse.Beat();
        await _permits.WaitAsync();
        lock (Writes)
            Writes.Add([.. segments.SelectMany(static segment => segment)]);
        Pulse.Beat();
    }

    public void Dispose() => _permits.Dispose();

    internal int Count
    {
        get
        {
            lock (Writes)
                return Writes.Count;
        }
    }

    /// <summary>The types of the frames in a write, in order.</summary>
    internal static List<FrameType> TypesOf(byte[] write)
    {
        var types = new List<FrameType>();
        var buffer = new System.Buffers.ReadOnlySequence<byte>(write);
        while (FrameHeader.TryReadFrame(ref buffer, 1 << 24, out var header, out _) == FrameReadStatus.Done)
            types.Add(header.Type);
        Assert.True(buffer.IsEmpty);
        return types;
    }
}
