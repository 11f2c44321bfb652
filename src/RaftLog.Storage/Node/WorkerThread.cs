namespace RaftLog.Storage.Node;

/// <summary>A worker thread that receives each work item directly when it is woken.</summary>
internal sealed class WorkerThread<TWork> : IDisposable
    where TWork : class
{
    private readonly Thread _thread;
    private readonly AutoResetEvent _wake = new(initialState: false);
    private TWork? _next;

    /// <summary>Creates the thread without starting it.</summary>
    internal WorkerThread(Action<WorkerThread<TWork>> work, string name) =>
        _thread = new Thread(() => work(this)) { IsBackground = true, Name = name };

    internal void Start() => _thread.Start();

    /// <summary>Hands work to the thread, which is waiting or about to wait. Null makes the thread exit.</summary>
    internal void Wake(TWork? work)
    {
        _next = work;
        _wake.Set();
    }

    /// <summary>Called on the thread itself: waits until it is woken, and returns the work it is given.</summary>
    internal TWork? Wait()
    {
        _wake.WaitOne();
        return _next;
    }

    /// <summary>Waits until the thread has ended.</summary>
    public void Dispose()
    {
        _thread.Join();
        _wake.Dispose();
    }
}
