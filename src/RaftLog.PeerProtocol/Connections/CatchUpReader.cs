using System.Collections.Concurrent;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Reads entries for lagging peers, on dedicated threads because the reads may block.</summary>
internal sealed class CatchUpReader : IDisposable
{
    private readonly BlockingCollection<Action> _reads = [];
    private readonly Thread[] _threads;

    internal CatchUpReader(int threads)
    {
        _threads = new Thread[threads];
        for (var i = 0; i < threads; i++)
        {
            _threads[i] = new Thread(Run) { IsBackground = true, Name = "raftlog-catch-up" };
            _threads[i].Start();
        }
    }

    /// <summary>Queues a read, which must not throw. Each lane has one at most, so lanes take turns.</summary>
    internal void Add(Action read)
    {
        try
        {
            _reads.Add(read);
        }
        catch (InvalidOperationException)
        {
            // The transport is being disposed.
        }
    }

    /// <summary>Stops the threads and waits for the queued reads.</summary>
    public void Dispose()
    {
        _reads.CompleteAdding();
        foreach (var thread in _threads)
            thread.Join();
        _reads.Dispose();
    }

    private void Run()
    {
        foreach (var read in _reads.GetConsumingEnumerable())
            read();
    }
}
