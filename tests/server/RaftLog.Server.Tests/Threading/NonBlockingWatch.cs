using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Server.Tests.Threading;

[assembly: AssemblyFixture(typeof(NonBlockingWatch))]

namespace RaftLog.Server.Tests.Threading;

/// <summary>
/// Fails the run if, in any test of this project, a pump, tick, socket thread or request handler has called the disk or
/// has taken a lock that is held during I/O.
/// </summary>
public sealed class NonBlockingWatch : IDisposable
{
    private readonly ConcurrentDictionary<string, bool> _stacks = new(StringComparer.Ordinal);

    public NonBlockingWatch() => NonBlockingScope.Violated += Record;

    public void Dispose()
    {
        NonBlockingScope.Violated -= Record;
        Assert.True(_stacks.IsEmpty, $"These calls may wait for the disk:\n{string.Join("\n\n", _stacks.Keys)}");
    }

    private void Record() => _stacks.TryAdd(Environment.StackTrace, true);
}
