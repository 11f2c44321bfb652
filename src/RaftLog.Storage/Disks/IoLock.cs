using RaftLog.Primitives;

namespace RaftLog.Storage.Disks;

/// <summary>
/// A reentrant lock that may be held during disk I/O. Waiting for it is therefore waiting for the disk, which a
/// <see cref="NonBlockingScope"/> must not do. A test rejects disk calls under any other kind of lock.
/// </summary>
public sealed class IoLock
{
    private readonly Lock _lock = new();

    /// <summary>Takes the lock until the scope is disposed. Blocks.</summary>
    public Lock.Scope EnterScope()
    {
        NonBlockingScope.CheckMayBlock();
        return _lock.EnterScope();
    }

    /// <summary>Takes the lock until <see cref="Exit"/>. Blocks.</summary>
    public void Enter()
    {
        NonBlockingScope.CheckMayBlock();
        _lock.Enter();
    }

    /// <summary>Takes the lock until <see cref="Exit"/>, if it is free. Does not block.</summary>
    public bool TryEnter() => _lock.TryEnter();

    /// <summary>Releases the lock.</summary>
    public void Exit() => _lock.Exit();
}
